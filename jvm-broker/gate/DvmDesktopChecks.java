// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.io.Closeable;
import java.io.FilePermission;
import java.io.IOException;
import java.net.URL;
import java.util.ArrayList;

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

	/** A dialog that may not block the toolkit gets the default modality. */
	public static void dialogRead(Object dialog) throws ReflectiveOperationException {
		Enum<?> type = DvmManager.checking == null ? null : (Enum<?>) DvmFields.get(dialog, "modalityType");
		if (type != null && type.name().equals("TOOLKIT_MODAL") && !offered(true, AWT + "toolkitModality"))
			DvmFields.set(dialog, DvmFields.search(dialog, "modalityType"),
				DvmFields.getStatic(type.getDeclaringClass(), "APPLICATION_MODAL"));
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

	/** Returns null unless the source is a URL that has redirected to another server. */
	private static String redirectedHost(Object source) {
		if (DvmManager.checking == null || source == null || !DvmClasses.isSystem(source.getClass()))
			return null;
		boolean isUrl = source.getClass().getName().equals("sun.awt.image.URLImageSource");
		return isUrl ? (String) DvmFields.get(source, "actualHost") : null;
	}

	public static void imageUsed(Object source) {
		String host = redirectedHost(source);
		if (host != null)
			DvmNetworkChecks.checkConnect(host, DvmFields.getInt(source, "actualPort"));
	}

	public static void imageDrawn(Object image) {
		if (DvmManager.checking != null)
			imageUsed(DvmFields.get(image, "source"));
	}

	/** Replaces the decoder of an image. Without one, the consumers that wait for the image get an error. */
	public static Object imageFetched(Object decoder, Object source) throws IOException {
		SecurityManager manager = DvmChecks.manager();
		String host = manager == null || decoder == null ? null : redirectedHost(source);
		if (host == null)
			return decoder;
		ArrayList<DvmAccess> consumers = new ArrayList<>();
		synchronized (source) {
			for (Object each = DvmFields.get(source, "consumers"); each != null; each = DvmFields.get(each, "next"))
				consumers.add(DvmAccess.keptIn(each));
		}
		try {
			for (DvmAccess consumer : consumers)
				if (consumer != null)
					manager.checkConnect(host, DvmFields.getInt(source, "actualPort"), consumer.toContext());
			return decoder;
		} catch (SecurityException refused) {
			((Closeable) DvmFields.get(decoder, "input")).close();
			return null;
		}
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
