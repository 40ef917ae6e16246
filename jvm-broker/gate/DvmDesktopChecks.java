// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.FilePermission;
import java.net.URL;

/** The checks of the desktop that JDK 24 removed, where they depend on an argument or change a result. */
public final class DvmDesktopChecks {
	private static final String AWT = "java.awt.AWTPermission ";

	private DvmDesktopChecks() {}

	/** Replaces the result of a method that tells whether the caller may use a feature. */
	public static boolean offered(boolean available, String permission) {
		SecurityManager manager = available ? DvmChecks.manager() : null;
		try {
			if (manager != null)
				manager.checkPermission(DvmChecks.constant(permission));
			return available;
		} catch (SecurityException refused) {
			return false;
		}
	}

	/** Replaces the primary selection that a text component would paste for its caller. */
	public static Object selection(Object clipboard) {
		return offered(true, AWT + "accessClipboard") ? clipboard : null;
	}

	/** Takes a ModalityType or a ModalExclusionType, which may be null. */
	public static void modalityChosen(Object type) {
		if (type != null && ((Enum<?>) type).name().startsWith("TOOLKIT_"))
			DvmChecks.check(AWT + "toolkitModality");
	}

	/** The Desktop starts a program of the user's choice. */
	public static void launching() {
		SecurityManager manager = DvmChecks.direct();
		if (manager == null)
			return;
		manager.checkPermission(DvmChecks.constant(AWT + "showWindowWithoutWarningBanner"));
		manager.checkPermission(new FilePermission("<<ALL FILES>>", "execute"));
	}

	public static void trashing(Object file) {
		if (file != null)
			DvmChecks.checkName("delete", (String) DvmFileHooks.nameOf(file));
	}

	/** A thread that all code shares fetches the image, and a cache that all code shares keeps it. */
	public static void imageLocated(URL url) {
		if (DvmManager.checking != null && url != null)
			DvmNetworkChecks.checkCached(url);
	}

	/** A composite of the caller's sees the pixels that it is drawn on. */
	public static void compositeChosen(Object composite, Object graphics) {
		if (DvmManager.checking == null || composite == null || DvmClasses.isJdk(composite.getClass()))
			return;
		if (!DvmFields.get(graphics, "surfaceData").getClass().getName().equals("sun.awt.image.BufImgSurfaceData"))
			DvmChecks.checkAlways(AWT + "readDisplayPixels");
	}

	public static void lineUsed(Object line) {
		if (DvmManager.checking != null && !DvmFields.getBoolean(line, "isSource"))
			DvmChecks.checkAlways("javax.sound.sampled.AudioPermission record");
	}

	/** Until the drop, the data belongs to the program that is dragged from. */
	public static void dragInspected(Object peer) {
		if (DvmManager.checking != null && !DvmFields.getBoolean(peer, "dropInProcess"))
			DvmChecks.checkAlways(AWT + "accessClipboard");
	}
}
