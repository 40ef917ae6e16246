// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import static jdk.internal.misc.DvmOperation.DELETE;
import static jdk.internal.misc.DvmOperation.EXECUTE;
import static jdk.internal.misc.DvmOperation.LINK;
import static jdk.internal.misc.DvmOperation.READ;
import static jdk.internal.misc.DvmOperation.STAT;
import static jdk.internal.misc.DvmOperation.WRITE;

import java.io.File;
import java.io.FilePermission;

/** Hooks for files and programs. A name is a String, a File or a Path. */
public final class DvmFileHooks {
	// Linux's open(2) and access(2), and RandomAccessFile
	private static final int O_ACCMODE = 3, O_RDONLY = 0, O_WRONLY = 1, O_CREAT = 0100, O_TRUNC = 01000;
	private static final int X_OK = 1, W_OK = 2, R_OK = 4, AT_SYMLINK_NOFOLLOW = 0x100, RANDOM_ACCESS_RDWR = 2;

	/** The natives read this field; a subclass can override getPath(). */
	private static final class FilePath {
		static final long OFFSET = DvmFields.offset(File.class, "path");
	}

	private DvmFileHooks() {}

	private static boolean isOff() {
		return !DvmGate.active && DvmManager.checking == null || DvmThread.current().busy;
	}

	static Object nameOf(Object name) {
		return name instanceof File ? DvmFields.get(name, FilePath.OFFSET) : name;
	}

	/** False for null, and for a Path whose file system makes its own checked calls. */
	private static boolean isLocal(Object name) {
		return name instanceof String || DvmPaths.isDefault(name);
	}

	/** A SecurityManager compares names as they are given, and a policy of types follows their links. */
	private static void check(int operation, Object name, boolean follow) {
		if (isOff())
			return;
		checkPolicy(operation, name, follow);
		if (DvmManager.checking != null && isLocal(nameOf(name)))
			DvmChecks.checkFile(operation & DvmOperation.ALL, nameOf(name).toString());
	}

	static void checkPolicy(int operation, Object file, boolean follow) {
		if (!DvmGate.active || isOff())
			return;
		Object name = nameOf(file);
		if (!isLocal(name))
			return;
		if ((operation & READ) != 0 && DvmPaths.isJdkFile(name))
			return;
		long now = System.nanoTime();
		DvmTarget target = DvmPaths.target(name, follow, now);
		DvmNamedFiles.checkFile(operation, name, target);
		DvmGate.check(operation, target, now);
	}

	public static void read(Object name) {
		check(READ, name, true);
	}

	public static void write(Object name) {
		check(WRITE, name, true);
	}

	public static void execute(Object name) {
		check(EXECUTE, name, true);
	}

	public static void delete(Object name) {
		check(DELETE, name, false);
	}

	/** Creates a directory entry, or changes a link itself. */
	public static void writeEntry(Object name) {
		check(WRITE, name, false);
	}

	public static void stat(Object name) {
		check(STAT, name, true);
	}

	public static void statEntry(Object name) {
		check(STAT, name, false);
	}

	public static void readLink(Object name) {
		checkPolicy(STAT, name, false);
		if (DvmManager.checking != null)
			DvmChecks.checkReadLink(name.toString());
	}

	public static void openRandomAccess(Object name, int mode) {
		read(name);
		if ((mode & RANDOM_ACCESS_RDWR) != 0)
			write(name);
	}

	public static void open(Object name, int flags) {
		if ((flags & O_ACCMODE) != O_WRONLY)
			read(name);
		if ((flags & O_ACCMODE) != O_RDONLY || (flags & (O_CREAT | O_TRUNC)) != 0)
			write(name);
	}

	public static void access(Object name, int mode) {
		if ((mode & R_OK) != 0 || mode == 0)
			stat(name);
		if ((mode & W_OK) != 0)
			write(name);
		if ((mode & X_OK) != 0)
			execute(name);
	}

	public static void rename(Object from, Object to) {
		if (isOff())
			return;
		writeEntry(from);
		writeEntry(to);
		DvmPaths.suspendCache();
	}

	private static void createLink(String kind, Object link) {
		if (isOff())
			return;
		checkPolicy(LINK, link, false);
		if (DvmManager.checking != null)
			DvmChecks.checkLinking(kind);
		writeEntry(link);
		DvmPaths.suspendCache();
	}

	/** The target of a symbolic link is checked when the link is used. */
	public static void symlink(Object link) {
		createLink("symbolic", link);
	}

	/** A hard link gives the file a second type. */
	public static void link(Object existing, Object link) {
		checkPolicy(READ, existing, false);
		writeEntry(existing);
		createLink("hard", link);
	}

	public static void openAt(int directory, Object name, int flags) {
		if (!isOff())
			open(DvmPaths.at(directory, name), flags);
	}

	public static void deleteAt(int directory, Object name) {
		if (!isOff())
			delete(DvmPaths.at(directory, name));
	}

	public static void renameAt(int fromDirectory, Object from, int toDirectory, Object to) {
		if (!isOff())
			rename(DvmPaths.at(fromDirectory, from), DvmPaths.at(toDirectory, to));
	}

	public static void statAt(int directory, Object name, int flags) {
		if (!isOff())
			check(STAT, DvmPaths.at(directory, name), (flags & AT_SYMLINK_NOFOLLOW) == 0);
	}

	public static void writeAt(int directory, Object name, int flags) {
		if (!isOff())
			check(WRITE, DvmPaths.at(directory, name), (flags & AT_SYMLINK_NOFOLLOW) == 0);
	}

	public static void writeDescriptor(int descriptor) {
		writeAt(descriptor, null, 0);
	}

	/** Attribute views change a file through a read-only descriptor, by natives that cannot have a hook. */
	public static void writeView(Object view) {
		if (!isOff())
			check(WRITE, DvmFields.get(view, "file"), DvmFields.getBoolean(view, "followLinks"));
	}

	public static void writeDirectoryView(Object view) {
		if (isOff())
			return;
		Object file = DvmFields.get(view, "file");
		check(WRITE, DvmPaths.at(DvmFields.getInt(DvmFields.get(view, "this$0"), "dfd"), file),
			file == null || DvmFields.getBoolean(view, "followLinks"));
	}

	/** Replaces ImageIO's choice of a cache file: as under a SecurityManager, code without the rights caches in memory. */
	public static boolean imageCache(boolean wanted, Object directory) {
		if (!wanted || isOff())
			return wanted;
		Object name = directory == null ? System.getProperty("java.io.tmpdir") : DvmFields.get(directory, FilePath.OFFSET);
		if (DvmManager.checking != null
			&& !DvmAccess.current().allows(new FilePermission(name + "/imageio1234567890.tmp", "read,write,delete")))
			return false;
		if (!DvmGate.active)
			return true;
		DvmTarget file = DvmPaths.target(name + "/imageio1234567890.tmp", true);
		DvmPolicy policy = DvmChannel.policy(System.nanoTime());
		DvmContext context = DvmStack.capture();
		return DvmGate.allows(policy, context, READ, file) && DvmGate.allows(policy, context, WRITE, file)
			&& DvmGate.allows(policy, context, DELETE, file);
	}

	public static void startProcess(Object command, Object directory) {
		if (isOff())
			return;
		String program = ((String[]) command)[0];
		if (DvmManager.checking != null)
			DvmChecks.checkFile(EXECUTE, program);
		if (DvmGate.active)
			checkPolicy(EXECUTE, DvmPaths.program(program, (String) directory), true);
		DvmPaths.suspendCache();
	}

	public static void writeTemporary(Object file, Object directory) throws ReflectiveOperationException {
		DvmHiding.temporaryNamed(file, directory, "java.io.File$TempDirectory#TMPDIR");
		writeEntry(file);
	}
}
