// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.IOException;
import java.net.URI;
import java.nio.file.*;
import java.util.*;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.*;
import org.objectweb.asm.tree.*;
import org.objectweb.asm.tree.analysis.*;

/**
 * Derives the rows of DvmSites from the class files of JDK 17. Run it with ASM on the class path:
 *
 *   Derive.java JDK17                  prints the rows
 *   Derive.java JDK17 LATER FRAME...   prints the rows, and then lines that begin with one of these words:
 *
 *   moved  a site with a call that the same method of the later JDK does not make
 *   added  a method of the later JDK with an operation that it does not have in 17
 *   stale  a FRAME that is the prefix of no "class#method" in either JDK
 *   gone   a FRAME that only 17 has
 */
public class Derive {
	/** The operations whose check counts for indirect callers too, and the creation of a thread. */
	private static final Pattern OPERATIONS = Pattern.compile(String.join("|",
		"java/io/File#(can.*|exists|is(Dir|File|Hid).*|lastMod.*|length|list.*|create.*|mkdirs?|renameTo|set.*|delete.*)",
		"java/io/(File(In|Out)putStream|RandomAccessFile)#<init>", "java/nio/file/Files#.*", "java/nio/file/Path#toRealPath",
		"java/nio/file/spi/FileSystemProvider#(new.*(Channel|Stream)|checkAccess|readAttributes)",
		"java/nio/file/attribute/.*(View|Service)#(read|set|get|lookup).*", "java/nio/channels/FileChannel#open",
		"java/net/URL#openStream", "java/net/.*URLConnection#(connect|get(In|Out)putStream)",
		"java/(net|nio/channels)/.*(Socket|Channel|SocketImpl)#(connect|bind|accept|send|receive)",
		"java/net/InetAddress#get(AllByName|ByName|LocalHost|HostName|CanonicalHostName).*", "java/lang/ProcessBuilder#start",
		"javax/management/MBeanServer#.*", "javax/security/auth/Subject#get(Principals|.*Credentials)",
		"java/util/logging/LogManager#createLoggerHandlers", "javax/security/auth/spi/LoginModule#.*", "java/lang/Thread#<init>"));
	/** These lead to an operation in one step, so their callers count as operating too when two releases are compared. */
	private static final Pattern OPENERS = Pattern.compile(
		"java/(io/File(Reader|Writer)|util/(jar/Jar|zip/Zip)File|net/.*Socket)#<init>|java/lang/Runtime#exec");
	/** The command-line tools have no privileges on JDK 17. */
	private static final Pattern TOOLS = Pattern.compile(
		".*/tools?/.*|sun/jvm/.*|jdk/(jpackage|javadoc|jshell|internal/(org/jline|jshell|shellsupport|opt))/.*");
	/** Nearly every method leads to these. Their operations are sites of their own, or never happen for the JDK. */
	private static final Pattern UBIQUITOUS = Pattern.compile(String.join("|",
		"java/lang/(?!Process|Runtime#exec|management/).*", "java/util/(concurrent/|stream/)?(?!Timer|Scanner)[^/]*",
		"java/(text|time|math)/.*", "java/net/UR[LI]#.*", "java/util/logging/Logger#.*", "sun/util/logging/.*",
		".*#(toString|equals|hashCode|implies|compareTo)"));
	/** A virtual call is followed if it has at most this many implementations. */
	private static final int OVERRIDES_MAX = 4;

	/** In rising order of the caller's influence. */
	private enum Kind { CLOSED, OPEN, LIMITED, MIXED, CONTEXT }

	private record Call(String owner, String name, String descriptor) {
		/** A stack frame shows the class that implements a method, so only a constructor is named by its class. */
		String label() {
			return name.equals("<init>") ? owner.substring(owner.lastIndexOf('/') + 1).replaceAll("\\$\\d+", "") : name;
		}
	}

	private record Action(Call body, boolean captures) {}

	private static final class Site {
		Kind kind = Kind.CLOSED;
		final Set<String> callees = new TreeSet<>();
	}

	private final Map<String, ClassNode> classes = new HashMap<>();
	private final Map<Call, MethodNode> methods = new HashMap<>();
	private final Map<String, List<String>> subtypes = new HashMap<>();
	private final Set<Call> operating = new HashSet<>(), bodies = new HashSet<>();
	private final Map<String, Site> sites = new TreeMap<>();

	private Derive(String home) throws IOException {
		try (FileSystem image = FileSystems.newFileSystem(URI.create("jrt:/"), Map.of("java.home", home));
			Stream<Path> paths = Files.walk(image.getPath("/modules"))) {
			for (Path path : paths.filter(each -> each.toString().endsWith(".class")).toList())
				add(Files.readAllBytes(path));
		}
	}

	private void add(byte[] classFile) {
		ClassNode type = new ClassNode();
		classFile[7] = Opcodes.V17; // ASM rejects a later major version
		new ClassReader(classFile).accept(type, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
		classes.put(type.name, type);
		for (MethodNode method : type.methods)
			methods.put(new Call(type.name, method.name, method.desc), method);
		Stream.concat(Stream.ofNullable(type.superName), type.interfaces.stream())
			.forEach(parent -> subtypes.computeIfAbsent(parent, key -> new ArrayList<>()).add(type.name));
	}

	private static boolean namesAction(String text) {
		return text.contains("java/security/PrivilegedAction") || text.contains("java/security/PrivilegedExceptionAction");
	}

	private boolean isAction(String name) {
		return classes.containsKey(name) && namesAction(classes.get(name).interfaces.toString());
	}

	/** The method that an instruction calls, or makes a lambda of; or null. */
	private static Call callOf(AbstractInsnNode instruction) {
		if (instruction instanceof MethodInsnNode call)
			return new Call(call.owner, call.name, call.desc);
		if (instruction instanceof InvokeDynamicInsnNode lambda && lambda.bsm.getOwner().endsWith("LambdaMetafactory")) {
			Handle body = (Handle) lambda.bsmArgs[1];
			return new Call(body.getOwner(), body.getName(), body.getDesc());
		}
		return null;
	}

	/** The privileged action that an instruction creates, or null. */
	private Action actionOf(AbstractInsnNode instruction) {
		if (instruction instanceof InvokeDynamicInsnNode lambda && namesAction(Type.getReturnType(lambda.desc).toString()))
			return new Action(callOf(lambda), !lambda.desc.startsWith("()"));
		if (instruction instanceof MethodInsnNode call && call.name.equals("<init>") && isAction(call.owner))
			return new Action(new Call(call.owner, "run", "()Ljava/lang/Object;"), !call.desc.startsWith("()"));
		return null;
	}

	/** The calls that a method makes outside its privileged actions. */
	private List<Call> callsOf(Call caller) {
		List<Call> calls = new ArrayList<>();
		if (methods.containsKey(caller))
			for (AbstractInsnNode instruction : methods.get(caller).instructions)
				if (callOf(instruction) != null && actionOf(instruction) == null)
					calls.add(callOf(instruction));
		return calls;
	}

	private void collectOverrides(String owner, Call call, Set<Call> found) {
		for (String subtype : subtypes.getOrDefault(owner, List.of())) {
			Call override = new Call(subtype, call.name, call.descriptor);
			if (methods.containsKey(override))
				found.add(override);
			collectOverrides(subtype, call, found);
		}
	}

	/** The methods that run next when this one is called. */
	private Set<Call> successors(Call call) {
		Set<Call> next = new HashSet<>();
		if (!call.name.equals("<init>"))
			collectOverrides(call.owner, call, next);
		if (next.size() > OVERRIDES_MAX)
			next.clear();
		ClassNode type = classes.get(call.owner);
		if (!methods.containsKey(call) && type != null && type.superName != null)
			next.add(new Call(type.superName, call.name, call.descriptor));
		next.addAll(callsOf(call));
		return next;
	}

	/** Finds the methods below the actions that lead to an operation. */
	private void findOperating() {
		Map<Call, List<Call>> callers = new HashMap<>();
		Deque<Call> pending = new ArrayDeque<>(), reached = new ArrayDeque<>();
		for (Call body : bodies)
			pending.addAll(calleesOf(body));
		for (Set<Call> seen = new HashSet<>(); !pending.isEmpty();) {
			Call call = pending.pop();
			String name = call.owner + "#" + call.name;
			if (!seen.add(call))
				continue;
			if (OPERATIONS.matcher(name).matches()) {
				reached.add(call);
			} else if (!UBIQUITOUS.matcher(name).matches()) {
				for (Call next : successors(call)) {
					callers.computeIfAbsent(next, key -> new ArrayList<>()).add(call);
					pending.add(next);
				}
			}
		}
		while (!reached.isEmpty()) {
			Call call = reached.pop();
			if (operating.add(call))
				reached.addAll(callers.getOrDefault(call, List.of()));
		}
	}

	/** The calls that remain when the body of an action is moved into its site, as JDK 24 did. */
	private Set<Call> calleesOf(Call body) {
		Set<Call> callees = new HashSet<>(), seen = new HashSet<>();
		for (Deque<Call> pending = new ArrayDeque<>(List.of(body)); !pending.isEmpty();) {
			Call call = pending.pop();
			boolean isInlined = call.name.startsWith("lambda$") || call.name.equals("run") && isAction(call.owner);
			if (!isInlined)
				callees.add(call);
			else if (seen.add(call))
				pending.addAll(callsOf(call));
		}
		return callees;
	}

	/** Like DvmSites.siteOf(). An anonymous action counts as the method that holds it. */
	private String siteOf(String owner, String method) {
		ClassNode type = classes.get(owner);
		if (type.outerClass != null && isAction(owner))
			return siteOf(type.outerClass, Objects.requireNonNullElse(type.outerMethod, "<clinit>"));
		String name = method.replaceAll("^lambda\\$([^$]*)\\$.*", "$1");
		return owner.replace('/', '.').replaceAll("\\$\\d+", "") + "#"
			+ Map.of("static", "<clinit>", "new", "<init>").getOrDefault(name, name);
	}

	private void record(Call method, Kind kind, Action action) {
		Set<String> labels = new HashSet<>();
		if (action != null)
			calleesOf(action.body).stream().filter(operating::contains).forEach(call -> labels.add(call.label()));
		if (action != null && labels.isEmpty() && kind != Kind.CONTEXT)
			return;
		Site site = sites.computeIfAbsent(siteOf(method.owner, method.name), key -> new Site());
		site.kind = Collections.max(List.of(site.kind, kind));
		site.callees.addAll(labels);
	}

	/** Whether the call has a context argument that is not the constant null. */
	private boolean passesContext(Call method, MethodInsnNode call) throws AnalyzerException {
		List<Type> parameters = List.of(Type.getArgumentTypes(call.desc));
		int position = parameters.indexOf(Type.getObjectType("java/security/AccessControlContext"));
		if (position < 0)
			return false;
		MethodNode code = methods.get(method);
		var frame = new Analyzer<>(new SourceInterpreter()).analyze(method.owner, code)[code.instructions.indexOf(call)];
		return frame.getStack(frame.getStackSize() - parameters.size() + position).insns.stream()
			.anyMatch(source -> source.getOpcode() != Opcodes.ACONST_NULL);
	}

	/** Pairs each call of doPrivileged() or a relative with the action that the method has last created, if any. */
	private void scan(Call method) throws AnalyzerException {
		Action action = null;
		for (AbstractInsnNode instruction : methods.get(method).instructions) {
			if (actionOf(instruction) != null)
				action = actionOf(instruction);
			if (!(instruction instanceof MethodInsnNode call) || !call.name.matches("do(Privileged|Intersection|As).*"))
				continue;
			if (!namesAction(call.desc))
				continue;
			if (passesContext(method, call) || call.name.startsWith("doAs"))
				record(method, Kind.CONTEXT, action);
			else if (action == null)
				record(method, Kind.MIXED, null);
			else if (call.desc.contains("[Ljava/security/Permission;"))
				record(method, Kind.LIMITED, action);
			else
				record(method, action.captures ? Kind.OPEN : Kind.CLOSED, action);
		}
	}

	/** The labels of the calls outside privileged actions, by site. */
	private Map<String, Set<String>> plainCalls(Set<String> names) {
		Map<String, Set<String>> labels = new HashMap<>();
		Set<String> owners = new HashSet<>();
		names.forEach(name -> owners.add(name.split("[$#]")[0].replace('.', '/')));
		for (Call method : methods.keySet()) {
			if (!owners.contains(method.owner.split("\\$")[0]) || bodies.contains(method))
				continue;
			if (!bodies.isEmpty() && isAction(method.owner))
				continue;
			Set<String> own = labels.computeIfAbsent(siteOf(method.owner, method.name), key -> new HashSet<>());
			callsOf(method).forEach(call -> own.add(call.label()));
		}
		return labels;
	}

	private Map<String, Site> derive() throws AnalyzerException {
		Set<Call> candidates = new HashSet<>();
		methods.forEach((method, code) -> {
			for (AbstractInsnNode instruction : code.instructions) {
				if (actionOf(instruction) != null)
					bodies.add(actionOf(instruction).body);
				if (instruction instanceof MethodInsnNode call && namesAction(call.desc))
					candidates.add(method);
			}
		});
		findOperating();
		for (Call method : candidates)
			scan(method);
		Map<String, Set<String>> plain = plainCalls(sites.keySet());
		sites.forEach((name, site) -> {
			if (site.kind != Kind.CONTEXT && !Collections.disjoint(site.callees, plain.getOrDefault(name, Set.of())))
				site.kind = Kind.MIXED;
		});
		return sites;
	}

	private static boolean isOperation(Call call) {
		String name = call.owner + "#" + call.name;
		// OPERATIONS has all methods of two classes.
		if (call.name.equals("getClass") || call.name.equals("provider") || call.name.startsWith("lambda$"))
			return false;
		return OPERATIONS.matcher(name).matches() || OPENERS.matcher(name).matches();
	}

	/** The labels of the operations that each method calls directly, by site. */
	private Map<String, Set<String>> operations() {
		Map<String, Set<String>> labels = new TreeMap<>();
		Map<Call, Boolean> known = new HashMap<>();
		methods.forEach((method, code) -> {
			for (AbstractInsnNode instruction : code.instructions) {
				Call call = callOf(instruction);
				if (call == null || !call.owner.startsWith("java") || !known.computeIfAbsent(call, Derive::isOperation))
					continue;
				if (!TOOLS.matcher(method.owner).matches())
					labels.computeIfAbsent(siteOf(method.owner, method.name), key -> new HashSet<>()).add(call.label());
			}
		});
		return labels;
	}

	private boolean hasFrame(String prefix) {
		// A method that a hook wraps gets this prefix.
		String[] parts = prefix.replace("#dvm$", "#").replace('.', '/').split("#", -1);
		if (parts.length == 1)
			return classes.keySet().stream().anyMatch(name -> name.startsWith(parts[0]));
		ClassNode type = classes.get(parts[0]);
		return type != null && type.methods.stream().anyMatch(method -> method.name.startsWith(parts[1]));
	}

	private void compare(Derive later, List<String> frames) {
		Map<String, Set<String>> calls = later.plainCalls(sites.keySet()), earlier = operations();
		sites.forEach((name, site) -> {
			if (!calls.getOrDefault(name, Set.of()).containsAll(site.callees))
				System.out.println("moved " + name);
		});
		later.operations().forEach((name, labels) -> {
			labels.removeAll(earlier.getOrDefault(name, Set.of()));
			labels.removeAll(sites.getOrDefault(name, new Site()).callees);
			if (!labels.isEmpty())
				System.out.println("added " + name + " " + String.join(" ", labels));
		});
		for (String frame : frames)
			if (!later.hasFrame(frame))
				System.out.println((hasFrame(frame) ? "gone " : "stale ") + frame);
	}

	public static void main(String[] arguments) throws IOException, AnalyzerException {
		Derive reference = new Derive(arguments[0]);
		reference.derive().forEach((name, site) -> System.out.println(
			String.join(" ", site.kind.name().toLowerCase(Locale.ROOT), name, String.join(" ", site.callees)).strip()));
		if (arguments.length > 1)
			reference.compare(new Derive(arguments[1]), List.of(arguments).subList(2, arguments.length));
	}
}
