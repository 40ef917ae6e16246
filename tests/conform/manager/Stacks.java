// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.security.cert.Certificate;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import javax.security.auth.*;
import javax.security.auth.x500.X500Principal;

/**
 * Generates policies, class loaders and stacks from seeds, and prints a verdict for each case. The arguments are the
 * first seed and the number of policies. The working directory holds Step.class in "step", and the key store "keys".
 */
@SuppressWarnings("removal")
public class Stacks {
	static final int CASES = 100, DOMAINS = 6;
	static final String HERE = System.getProperty("user.dir");
	static final String OWN = "grant codeBase \"file:host/\" { permission java.security.AllPermission; };\n";
	static final String[] GRANTS = { "java.io.FilePermission \"data/a\", \"read\"",
		"java.io.FilePermission \"${user.dir}${/}data/*\", \"read,write\"", "java.io.FilePermission \"data/-\", \"read\"",
		"java.io.FilePermission \"<<ALL FILES>>\", \"write\"", "java.util.PropertyPermission \"a.*\", \"read\"",
		"java.util.PropertyPermission \"a.b\", \"read,write\"", "java.util.PropertyPermission \"${undefined}\", \"read\"",
		"java.lang.RuntimePermission \"getenv.*\"", "java.lang.RuntimePermission \"*\"", "Stacks$Own \"x.*\"",
		"Stacks$Own \"x.y\"", "Stacks$Own \"x.y\", signedBy \"ada\"", "java.security.AllPermission",
		"java.security.AllPermission", "java.security.SecurityPermission \"createAccessControlContext\"",
		"javax.security.auth.AuthPermission \"*\"", "java.net.SocketPermission \"127.0.0.1:1-99\", \"connect\"" };
	static final String[] SELECTORS = { "", "codeBase \"file:code/-\"", "codeBase \"file:code/0/\"", "codeBase \"file:code/1/*\"",
		"codeBase \"file:${user.dir}/code/1/-\"", "codeBase \"file:code/2/a.jar\"", "codeBase \"file:link/\"",
		"codeBase \"file:${undefined}/-\"", "signedBy \"ada\"", "signedBy \"ada,bob\"", "signedBy \"nobody\"",
		"signedBy \"bob\", codeBase \"file:code/-\"", "principal javax.security.auth.x500.X500Principal \"cn=ada\"",
		"principal \"bob\"", "principal * *", "principal javax.security.auth.x500.X500Principal *, codeBase \"file:code/0/\"" };
	static final String[] LOCATIONS = { "code/0/", "code/1/a.jar", "code/1/deep/", "code/2/a.jar", "other/" };
	static final Permission[] PERMISSIONS = { new FilePermission("data/a", "read"), new FilePermission(HERE + "/data/a", "read"),
		new FilePermission("data/b", "write"), new FilePermission("data/deep/c", "read"), new PropertyPermission("a.b", "read"),
		new PropertyPermission("a.b", "write"), new PropertyPermission("os.name", "read"), new RuntimePermission("getenv.HOME"),
		new Own("x.y"), new Own("x.z"), new SocketPermission("127.0.0.1:80", "connect") };
	static final String[] STEPS = { "call", "call", "call", "privileged", "privileged", "throwing", "reflected", "handle",
		"context", "captured", "limited", "combiner", "limited combiner", "thread", "doAs", "doAsPrivileged", "own combiner",
		"callable", "pool" };
	static final String[] CHECKS = { "controller", "manager", "context", "operation" };

	public static class Own extends BasicPermission {
		public Own(String name) {
			super(name);
		}
	}

	static class Loader extends SecureClassLoader {
		Permission extra;

		@Override
		protected PermissionCollection getPermissions(CodeSource source) {
			PermissionCollection granted = super.getPermissions(source);
			if (extra != null)
				granted.add(extra);
			return granted;
		}

		Class<?> define(int kind, CodeSource source, Permissions own) {
			return switch (kind) {
			case 0 -> defineClass(null, code, 0, code.length);
			case 1 -> defineClass(null, code, 0, code.length, new ProtectionDomain(source, own));
			case 2 -> defineClass(null, code, 0, code.length, new ProtectionDomain(source, own, this, null));
			case 3 -> defineClass(null, code, 0, code.length, new ProtectionDomain(null, own, this, null));
			default -> defineClass(null, code, 0, code.length, source);
			};
		}
	}

	/** What a step needs. Its own class has no rights to make any of it. */
	public static class Plan {
		public String kind;
		public Permission permission;
		public Permission[] limits;
		public AccessControlContext context;
		public Subject subject;
		public ExecutorService pool;
		public Function<Plan, String> step;
		public Plan next;

		public String proceed() {
			return next.step.apply(next);
		}
	}

	static byte[] code;
	static Certificate[] signers;
	static Random random;

	static <T> T any(T[] choices) {
		return choices[random.nextInt(choices.length)];
	}

	static Permissions somePermissions() {
		Permissions permissions = new Permissions();
		for (int n = random.nextInt(8); n > 0; n--)
			permissions.add(any(PERMISSIONS));
		return permissions;
	}

	static void generatePolicy() throws IOException {
		StringBuilder text = new StringBuilder("keystore \"keys\", \"JKS\";\n" + OWN);
		for (int grants = 4 + random.nextInt(10); grants > 0; grants--) {
			text.append(random.nextBoolean() ? "grant " : "/* a */ GRANT ").append(any(SELECTORS)).append(" {\n");
			for (int n = 1 + random.nextInt(6); n > 0; n--)
				text.append("permission ").append(any(GRANTS)).append("; // b\n");
			text.append("};\n");
		}
		Files.writeString(Path.of("generated.policy"), text);
		System.setProperty("java.security.policy", "generated.policy");
		Policy.getPolicy().refresh();
	}

	static Object generateStep() throws Exception {
		Loader loader = new Loader();
		loader.extra = random.nextInt(3) == 0 ? any(PERMISSIONS) : null;
		CodeSource source = new CodeSource(new URL("file:" + HERE + "/" + any(LOCATIONS)),
			Arrays.copyOf(signers, random.nextInt(3)));
		return loader.define(random.nextInt(12), source, somePermissions()).getConstructor().newInstance();
	}

	static AccessControlContext generateContext(Object[] steps) {
		ProtectionDomain domain = any(steps).getClass().getProtectionDomain();
		return switch (random.nextInt(5)) {
		case 0 -> null;
		case 1 -> AccessController.getContext();
		case 2 -> new AccessControlContext(new ProtectionDomain[] { domain });
		case 3 -> new AccessControlContext(new AccessControlContext(new ProtectionDomain[] { domain }), null);
		default -> new AccessControlContext(new ProtectionDomain[] { new ProtectionDomain(null, somePermissions()) });
		};
	}

	@SuppressWarnings("unchecked")
	static Plan generatePlan(Object[] steps, int depth, ExecutorService pool, StringBuilder description) {
		Plan plan = new Plan();
		int index = random.nextInt(steps.length);
		plan.step = (Function<Plan, String>) steps[index];
		plan.kind = depth == 0 ? any(CHECKS) : any(STEPS);
		plan.permission = any(PERMISSIONS);
		plan.limits = new Permission[] { any(PERMISSIONS), any(PERMISSIONS), any(PERMISSIONS) };
		plan.context = generateContext(steps);
		plan.subject = new Subject(true, Set.of(new X500Principal(random.nextBoolean() ? "cn=ada" : "cn=bob")), Set.of(), Set.of());
		plan.pool = pool;
		if (plan.kind.equals("own combiner")) {
			ProtectionDomain[] replacement = { any(steps).getClass().getProtectionDomain() };
			plan.context = new AccessControlContext(AccessController.getContext(), (current, assigned) -> replacement);
		}
		description.append(index).append(':').append(plan.kind).append(' ');
		if (depth > 0)
			plan.next = generatePlan(steps, depth - 1, plan.kind.equals("pool") ? null : pool, description);
		else
			description.append(plan.permission.getName().replace(HERE, "HERE"));
		return plan;
	}

	public static void main(String[] arguments) throws Exception {
		code = Files.readAllBytes(Path.of("step/Step.class"));
		KeyStore keys = KeyStore.getInstance("JKS");
		keys.load(new FileInputStream("keys"), null);
		signers = new Certificate[] { keys.getCertificate("ada"), keys.getCertificate("bob") };
		ThreadPoolExecutor pool = (ThreadPoolExecutor) Executors.newFixedThreadPool(1);
		pool.prestartAllCoreThreads();
		StringBuilder output = new StringBuilder();
		for (int seed = Integer.parseInt(arguments[0]), n = Integer.parseInt(arguments[1]); n > 0; seed++, n--) {
			random = new Random(seed);
			generatePolicy();
			Object[] steps = new Object[DOMAINS];
			for (int i = 0; i < DOMAINS; i++)
				steps[i] = generateStep();
			for (int i = 0; i < CASES; i++) {
				output.append(seed).append('.').append(i).append(' ');
				Plan plan = generatePlan(steps, random.nextInt(5), pool, output);
				output.append('\t').append(plan.step.apply(plan).replace(HERE, "HERE")).append('\n');
			}
		}
		System.out.print(output);
		pool.shutdown();
	}
}
