// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.invoke.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import javax.security.auth.Subject;

/** One frame of Stacks, defined once for each domain. It returns "done", or the permission that was refused. */
@SuppressWarnings("removal")
public class Step implements Function<Stacks.Plan, String> {
	private static void operate(Permission permission) throws IOException {
		boolean writes = permission.getActions().equals("write");
		if (permission instanceof FilePermission && writes)
			new FileOutputStream(permission.getName()).close();
		else if (permission instanceof FilePermission)
			new File(permission.getName()).exists();
		else if (permission instanceof PropertyPermission && writes)
			System.setProperty(permission.getName(), "");
		else if (permission instanceof PropertyPermission)
			System.getProperty(permission.getName());
		else if (permission instanceof RuntimePermission)
			System.getenv("HOME");
		else
			permission.checkGuard(null);
	}

	private static String check(Stacks.Plan plan) throws IOException {
		switch (plan.kind) {
		case "controller" -> AccessController.checkPermission(plan.permission);
		case "manager" -> System.getSecurityManager().checkPermission(plan.permission);
		case "context" -> AccessController.getContext().checkPermission(plan.permission);
		default -> operate(plan.permission);
		}
		return "done";
	}

	private static String proceed(Stacks.Plan plan) throws Throwable {
		PrivilegedAction<String> action = plan::proceed;
		Callable<String> callable = plan::proceed;
		switch (plan.kind) {
		case "privileged":
			return AccessController.doPrivileged(action);
		case "throwing":
			return AccessController.doPrivileged((PrivilegedExceptionAction<String>) plan::proceed);
		case "reflected":
			return (String) AccessController.class.getMethod("doPrivileged", PrivilegedAction.class).invoke(null, action);
		case "handle":
			return (String) MethodHandles.lookup().findStatic(AccessController.class, "doPrivileged",
				MethodType.methodType(Object.class, PrivilegedAction.class)).invoke(action);
		case "context", "own combiner":
			return AccessController.doPrivileged(action, plan.context);
		case "captured":
			return AccessController.doPrivileged(action, AccessController.getContext());
		case "limited":
			return AccessController.doPrivileged(action, plan.context, plan.limits);
		case "combiner":
			return AccessController.doPrivilegedWithCombiner(action);
		case "limited combiner":
			return AccessController.doPrivilegedWithCombiner(action, plan.context, plan.limits);
		case "doAs":
			return Subject.doAs(plan.subject, action);
		case "doAsPrivileged":
			return Subject.doAsPrivileged(plan.subject, action, plan.context);
		case "callable":
			return Executors.privilegedCallable(callable).call();
		case "thread":
			FutureTask<String> task = new FutureTask<>(callable);
			new Thread(task).start();
			return task.get();
		case "pool":
			return plan.pool == null ? plan.proceed() : plan.pool.submit(callable).get();
		default:
			return plan.proceed();
		}
	}

	@Override
	public String apply(Stacks.Plan plan) {
		try {
			return plan.next == null ? check(plan) : proceed(plan);
		} catch (AccessControlException refused) {
			return refused.getPermission().toString();
		} catch (Throwable failure) {
			return failure.toString();
		}
	}
}
