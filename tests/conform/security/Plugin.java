// SPDX-License-Identifier: GPL-2.0-or-later
import java.io.*;
import java.lang.invoke.*;
import java.net.*;
import java.nio.file.*;
import java.util.concurrent.*;

/** Ordinary ways to read a file and to connect. Arguments: an allowed file, another file, an allowed port of loopback, another port. */
public class Plugin {
    static void ask(String what, Callable<?> c) {
        String r = "done";
        try { c.call(); } catch (Throwable t) {
            while (!(t instanceof SecurityException) && t.getCause() != null) t = t.getCause();
            r = t instanceof SecurityException ? "refused" : t.toString();
        }
        System.out.print(what + "=" + r + " ");
    }
    interface Opener { Object open(String name) throws Exception; }

    public static void main(String[] a) throws Exception {
        for (int i = 0; i < 2; i++) {
            String f = a[i];
            int port = Integer.parseInt(a[2 + i]);
            System.out.print(i == 0 ? "allowed: " : "other: ");
            ask("stream", () -> new FileInputStream(f));
            ask("nio", () -> Files.readString(Path.of(f)));
            ask("scanner", () -> new java.util.Scanner(new File(f)));
            ask("reference", () -> ((Opener) FileInputStream::new).open(f));
            ask("reflection", () -> FileInputStream.class.getConstructor(String.class).newInstance(f));
            ask("handle", () -> MethodHandleProxies.asInterfaceInstance(Callable.class, MethodHandles.publicLookup()
                .findConstructor(FileInputStream.class, MethodType.methodType(void.class, String.class)).bindTo(f)).call());
            ask("thread", () -> { FutureTask<?> t = new FutureTask<>(new File(f).toURI().toURL()::openStream); new Thread(t).start(); return t.get(); });
            ask("socket", () -> new Socket("127.0.0.1", port));
            ask("async", () -> java.net.http.HttpClient.newHttpClient().sendAsync(java.net.http.HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + port + "/")).build(), java.net.http.HttpResponse.BodyHandlers.discarding()).get());
            System.out.println();
        }
    }
}
