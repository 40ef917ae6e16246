// SPDX-License-Identifier: GPL-2.0-or-later
import java.awt.*;
import java.awt.datatransfer.*;
import java.awt.event.*;
import java.awt.image.*;
import java.net.URL;
import javax.swing.*;

/** More operations for Needs: those that need an X server. */
@SuppressWarnings({ "removal", "deprecation" })
public class Display extends Detours {
	static void operations() throws Exception {
		Toolkit toolkit = Toolkit.getDefaultToolkit();
		Frame frame = new Frame();
		frame.setSize(9, 9);
		// The focus would arrive at any time, and clearFocusOwner() checks only while there is an owner.
		frame.setFocusableWindowState(false);
		frame.setVisible(true);
		needs("a window", () -> new JFrame().pack());
		needs("Robot", () -> new Robot().getPixelColor(0, 0));
		needs("the pointer", MouseInfo::getPointerInfo);
		needs("the clipboard", toolkit::getSystemClipboard);
		needs("the selection", toolkit::getSystemSelection);
		toolkit.getSystemClipboard().setContents(new StringSelection("secret"), null);
		toolkit.getSystemSelection().setContents(new StringSelection("secret"), null);
		needs("a paste", () -> {
			JTextField field = new JTextField();
			field.paste();
			refuseIf(field.getText().isEmpty(), new AWTPermission("accessClipboard"));
		});
		needs("a click that pastes the selection", () -> {
			JTextField field = new JTextField();
			field.setSize(99, 20);
			((MouseListener) field.getCaret()).mouseClicked(new MouseEvent(field, MouseEvent.MOUSE_CLICKED, 0, InputEvent.BUTTON2_MASK, 1, 1, 1, false));
			refuseIf(field.getText().isEmpty(), new AWTPermission("accessClipboard"));
		});
		needs("a modal dialog", () -> new Dialog(frame, "", true));
		needs("a dialog that blocks the toolkit", () -> new JDialog(frame, Dialog.ModalityType.TOOLKIT_MODAL));
		needs("a window that no dialog blocks", () -> new Frame().setModalExclusionType(Dialog.ModalExclusionType.TOOLKIT_EXCLUDE));
		needs("setAlwaysOnTop", () -> frame.setAlwaysOnTop(true));
		needs("clearGlobalFocusOwner", () -> KeyboardFocusManager.getCurrentKeyboardFocusManager().clearGlobalFocusOwner());
		needs("clearFocusOwner", () -> KeyboardFocusManager.getCurrentKeyboardFocusManager().clearFocusOwner());
		needs("another focus manager", () -> new DefaultKeyboardFocusManager() { { getGlobalFocusOwner(); } });
		needs("FocusManager", () -> FocusManager.setCurrentManager(new DefaultFocusManager()));
		needs("setStub", () -> {
			java.applet.Applet applet = new java.applet.Applet();
			applet.setStub((java.applet.AppletStub) java.lang.reflect.Proxy.newProxyInstance(Display.class.getClassLoader(),
				new Class<?>[] { java.applet.AppletStub.class }, (a, b, c) -> null));
			applet.setStub(null);
		});
		needs("AWTEventMonitor", () -> com.sun.java.accessibility.util.AWTEventMonitor.addKeyListener(new KeyAdapter() {}));
		Composite own = (source, target, hints) -> null;
		needs("a composite on the screen", () -> ((Graphics2D) frame.getGraphics()).setComposite(own));
		needs("a composite on an image", () -> new BufferedImage(1, 1, BufferedImage.TYPE_INT_RGB).createGraphics().setComposite(own));
		URL image = new URL("file:file");
		toolkit.getImage(image);
		toolkit.getImage("file");
		needs("an image by its URL", () -> toolkit.createImage(image));
		needs("a cached image by its URL", () -> toolkit.getImage(image));
		needs("a cached image", () -> toolkit.getImage("file"));
		needs("the home directory", () -> javax.swing.filechooser.FileSystemView.getFileSystemView().getHomeDirectory());
		EventQueue queue = toolkit.getSystemEventQueue();
		EventQueue.invokeAndWait(() -> {});
		needs("an event", () -> {
			Probe probe = new Probe();
			Button button = asHost(Button::new);
			button.addActionListener(event -> probe.run());
			queue.postEvent(new ActionEvent(button, ActionEvent.ACTION_PERFORMED, ""));
			probe.await();
		});
		needs("an event for a component", () -> {
			Probe probe = new Probe();
			Button button = new Button();
			button.addActionListener(event -> probe.run());
			queue.postEvent(asHost(() -> new ActionEvent(button, ActionEvent.ACTION_PERFORMED, "")));
			probe.await();
		});
		needs("an event for a menu", () -> {
			Probe probe = new Probe();
			MenuItem item = new MenuItem();
			item.addActionListener(event -> probe.run());
			queue.postEvent(asHost(() -> new ActionEvent(item, ActionEvent.ACTION_PERFORMED, "")));
			probe.await();
		});
		needs("the user's paste", () -> {
			JTextField field = new JTextField();
			asHost(() -> {
				TransferHandler.getPasteAction().actionPerformed(new ActionEvent(field, ActionEvent.ACTION_PERFORMED, ""));
				return null;
			});
			refuseIf(field.getText().isEmpty(), new AWTPermission("accessClipboard"));
		});
	}

	static class Task implements ActionListener, java.io.Serializable {
		static Probe probe;

		public void actionPerformed(ActionEvent event) { probe.run(); }
	}

	static void deserialized() throws Exception {
		byte[] modal = Secrets.serialize(new Dialog((Frame) null, "", Dialog.ModalityType.TOOLKIT_MODAL));
		needs("a deserialized dialog", () -> refuseIf(((Dialog) Secrets.deserialize(modal)).getModalityType() != Dialog.ModalityType.TOOLKIT_MODAL,
			new AWTPermission("toolkitModality")));
		Frame top = new Frame();
		top.setAlwaysOnTop(true);
		top.setModalExclusionType(Dialog.ModalExclusionType.TOOLKIT_EXCLUDE);
		byte[] window = Secrets.serialize(top);
		needs("a deserialized window", () -> Secrets.deserialize(window));
		needs("a window of one on top", () -> refuseIf(!new Window(top).isAlwaysOnTop(), new AWTPermission("setWindowAlwaysOnTop")));
		byte[] timer = Secrets.serialize(new Timer(1, new Task()));
		needs("a deserialized timer", () -> {
			Probe probe = Task.probe = new Probe();
			Timer copy = (Timer) Secrets.deserialize(timer);
			copy.setRepeats(false);
			asHost(() -> { copy.start(); return null; });
			probe.await();
		});
		Task.probe = new Probe();
		AWTEvent event = (AWTEvent) Secrets.deserialize(Secrets.serialize(new ActionEvent("", ActionEvent.ACTION_PERFORMED, "")));
		Button button = new Button();
		button.addActionListener(new Task());
		event.setSource(button);
		Toolkit.getDefaultToolkit().getSystemEventQueue().postEvent(event);
		EventQueue.invokeAndWait(() -> {});
		System.out.println("a deserialized event may read\t" + Task.probe.allowed.getNow(false));
	}

	public static void main(String[] arguments) {
		try {
			operations();
			deserialized();
		} catch (Throwable failure) {
			failure.printStackTrace();
			Runtime.getRuntime().halt(1);
		}
		Runtime.getRuntime().halt(0);
	}
}
