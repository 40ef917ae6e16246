// SPDX-License-Identifier: GPL-2.0-or-later
import java.awt.Color;
import java.awt.Font;
import java.awt.image.BufferedImage;
import java.io.*;
import java.lang.invoke.*;
import java.lang.management.*;
import java.lang.reflect.Proxy;
import java.math.*;
import java.net.*;
import java.net.http.*;
import java.nio.*;
import java.nio.channels.*;
import java.nio.charset.*;
import java.nio.file.*;
import java.security.*;
import java.security.cert.CertificateFactory;
import java.text.*;
import java.time.*;
import java.time.chrono.*;
import java.time.format.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.jar.*;
import java.util.logging.*;
import java.util.stream.*;
import java.util.zip.*;
import javax.crypto.*;
import javax.crypto.spec.*;
import javax.imageio.ImageIO;
import javax.net.ssl.*;
import javax.xml.parsers.*;
import javax.xml.transform.*;
import javax.xml.transform.stream.*;
import org.xml.sax.InputSource;

/**
 * Ordinary calls of the JDK. Prints "name TAB done", "refused" or the failure. The arguments are an open port of
 * loopback and the JDK's directory. The working directory holds "file".
 */
@SuppressWarnings({ "removal", "deprecation" })
public class Calls {
	interface Call {
		void run() throws Throwable;
	}

	public static class Bean implements Serializable {
		private int size;

		public int getSize() {
			return size;
		}
	}

	static final String XML = "<a b='c'>d</a>";
	static final File FILE = new File("file");
	static final Path PATH = Path.of("file");
	static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	static void call(String name, Call call) {
		String outcome = "done";
		try {
			call.run();
		} catch (Throwable t) {
			Throwable cause = t;
			while (!(cause instanceof SecurityException) && cause.getCause() != null)
				cause = cause.getCause();
			outcome = cause instanceof SecurityException ? "refused" : t.toString().replace('\n', ' ');
			System.err.println(name + ": " + cause);
		}
		System.out.println(name + "\t" + outcome);
	}

	static void expect(boolean condition) {
		if (!condition)
			throw new AssertionError("wrong result");
	}

	static void text() {
		call("String.format", () -> String.format("%,.2f %tc", 1e6, new Date()));
		call("NumberFormat", () -> NumberFormat.getCurrencyInstance(Locale.GERMANY).format(1));
		call("CompactNumberFormat", () -> NumberFormat.getCompactNumberInstance().format(1000));
		call("SimpleDateFormat", () -> new SimpleDateFormat("EEEE zzzz", Locale.FRANCE).format(new Date()));
		call("MessageFormat", () -> MessageFormat.format("{0,date}", new Date()));
		call("Collator", () -> Collator.getInstance(Locale.JAPAN).compare("a", "b"));
		call("BreakIterator", () -> BreakIterator.getWordInstance(new Locale("th")).setText("a b"));
		call("Normalizer", () -> Normalizer.normalize("\u00e9", Normalizer.Form.NFKD));
		call("Character.getName", () -> Character.getName('a'));
		call("regular expression", () -> "a".matches("\\p{IsLatin}\\X?"));
		call("Charset.forName", () -> "a".getBytes(Charset.forName("IBM1047")));
		call("Charset.availableCharsets", Charset::availableCharsets);
		call("IDN", () -> IDN.toASCII("\u00e9.example"));
		call("URLEncoder", () -> URLEncoder.encode("\u00e9", "UTF-8"));
		call("Scanner", () -> new Scanner("1").nextInt());
		call("Currency", () -> Currency.getInstance("EUR").getDisplayName());
		call("Locale.getAvailableLocales", Locale::getAvailableLocales);
		call("BigDecimal", () -> BigDecimal.TEN.sqrt(MathContext.DECIMAL64));
		call("Base64", () -> Base64.getMimeEncoder().encode(new byte[9]));
		call("Properties.storeToXML", () -> new Properties().storeToXML(new ByteArrayOutputStream(), ""));
		call("ResourceBundle", () -> expect(ResourceBundle.getBundle("messages").containsKey("key")));
		call("ZoneId.systemDefault", ZoneId::systemDefault);
		call("ZonedDateTime", () -> ZonedDateTime.now(ZoneId.of("Asia/Tokyo")));
		call("DateTimeFormatter", () -> DateTimeFormatter.ofLocalizedDate(FormatStyle.FULL).format(LocalDate.now()));
		call("HijrahDate", HijrahDate::now);
		call("JapaneseDate", JapaneseDate::now);
		call("Calendar", () -> Calendar.getInstance(TimeZone.getTimeZone("Europe/Paris")));
	}

	static void security() {
		SecretKeySpec key = new SecretKeySpec(new byte[16], "AES");
		call("UUID.randomUUID", UUID::randomUUID);
		call("SecureRandom", () -> new SecureRandom().generateSeed(4));
		call("SecureRandom.getInstanceStrong", () -> SecureRandom.getInstanceStrong().nextInt());
		call("SecureRandom with a seed", () -> new SecureRandom(new byte[4]));
		call("SecureRandom.setSeed", () -> SecureRandom.getInstance("NativePRNGNonBlocking").setSeed(1));
		call("DRBG", () -> SecureRandom.getInstance("DRBG").nextInt());
		call("SplittableRandom", () -> new SplittableRandom().nextInt());
		call("MessageDigest", () -> MessageDigest.getInstance("SHA3-256").digest());
		call("Cipher", () -> Cipher.getInstance("AES/GCM/NoPadding").init(Cipher.ENCRYPT_MODE, key));
		call("Cipher.getMaxAllowedKeyLength", () -> Cipher.getMaxAllowedKeyLength("AES"));
		call("Mac", () -> Mac.getInstance("HmacSHA256").init(key));
		call("KeyGenerator", () -> KeyGenerator.getInstance("ChaCha20").generateKey());
		call("PBKDF2", () -> SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
			.generateSecret(new PBEKeySpec(new char[] { 'a' }, new byte[8], 1, 128)));
		call("Signature", () -> Signature.getInstance("SHA256withECDSA")
			.initSign(KeyPairGenerator.getInstance("EC").generateKeyPair().getPrivate()));
		call("KeyStore", () -> KeyStore.getInstance("PKCS12").load(null, null));
		call("CertificateFactory", () -> CertificateFactory.getInstance("X.509"));
		call("Security.getProviders", Security::getProviders);
		call("TrustManagerFactory", () -> TrustManagerFactory.getInstance("PKIX").init((KeyStore) null));
		call("SSLContext.getDefault", () -> SSLContext.getDefault().createSSLEngine().getSSLParameters());
		call("SSLSocketFactory", () -> SSLSocketFactory.getDefault().createSocket().close());
		call("X500Principal", () -> new javax.security.auth.x500.X500Principal("CN=a").getEncoded());
		call("Sasl", javax.security.sasl.Sasl::getSaslClientFactories);
		call("GSSManager", () -> org.ietf.jgss.GSSManager.getInstance().getMechs());
		call("KerberosPrincipal", () -> new javax.security.auth.kerberos.KerberosPrincipal("a@EXAMPLE"));
		call("XMLSignatureFactory", javax.xml.crypto.dsig.XMLSignatureFactory::getInstance);
		call("login configuration", javax.security.auth.login.Configuration::getConfiguration);
	}

	static void data() throws Exception {
		String style = "<stylesheet version='1.0' xmlns='http://www.w3.org/1999/XSL/Transform'/>";
		String schema = "<schema xmlns='http://www.w3.org/2001/XMLSchema'/>";
		call("DOM", () -> DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new InputSource(new StringReader(XML))));
		call("SAX", () -> SAXParserFactory.newInstance().newSAXParser().parse(new InputSource(new StringReader(XML)),
			new org.xml.sax.helpers.DefaultHandler()));
		call("StAX", () -> javax.xml.stream.XMLInputFactory.newInstance().createXMLStreamReader(new StringReader(XML)).next());
		call("XPath", () -> javax.xml.xpath.XPathFactory.newInstance().newXPath().evaluate("/a", new InputSource(new StringReader(XML))));
		call("XSLT", () -> TransformerFactory.newInstance().newTransformer(new StreamSource(new StringReader(style)))
			.transform(new StreamSource(new StringReader(XML)), new StreamResult(new StringWriter())));
		call("XML Schema", () -> javax.xml.validation.SchemaFactory.newDefaultInstance()
			.newSchema(new StreamSource(new StringReader(schema))));
		call("DatatypeFactory", () -> javax.xml.datatype.DatatypeFactory.newInstance().newDuration(1));
		call("DOM of a file", () -> DocumentBuilderFactory.newInstance().newDocumentBuilder().parse("file:///etc/passwd"));
		call("serialization", () -> {
			ByteArrayOutputStream bytes = new ByteArrayOutputStream();
			new ObjectOutputStream(bytes).writeObject(new ArrayList<>(List.of(new Bean(), LocalDate.now())));
			new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject();
		});
		call("GZIP", () -> new GZIPOutputStream(new ByteArrayOutputStream()).close());
		call("JarOutputStream", () -> new JarOutputStream(new ByteArrayOutputStream(), new Manifest()).close());
		call("Introspector", () -> java.beans.Introspector.getBeanInfo(Bean.class).getPropertyDescriptors());
		call("DriverManager", java.sql.DriverManager::getDrivers);
		call("RowSetProvider", () -> javax.sql.rowset.RowSetProvider.newFactory().createCachedRowSet());
		call("InitialContext", javax.naming.InitialContext::new);
		call("LdapName", () -> new javax.naming.ldap.LdapName("cn=a"));
		call("ScriptEngineManager", javax.script.ScriptEngineManager::new);
		call("Logger", () -> Logger.getLogger("a").info("text"));
		call("System.Logger", () -> System.getLogger("b").log(System.Logger.Level.INFO, "text"));
		call("FileHandler", () -> new FileHandler("log"));
		call("Preferences", () -> java.util.prefs.Preferences.userRoot().get("a", "b"));
	}

	static void media() {
		BufferedImage image = new BufferedImage(40, 40, BufferedImage.TYPE_INT_RGB);
		ByteArrayOutputStream png = new ByteArrayOutputStream();
		call("ImageIO.write", () -> expect(ImageIO.write(image, "png", png)));
		call("ImageIO.read", () -> ImageIO.read(new ByteArrayInputStream(png.toByteArray())).getWidth());
		call("JPEG", () -> expect(ImageIO.write(image, "jpeg", new ByteArrayOutputStream())));
		call("ImageIO.read of a file", () -> ImageIO.read(FILE));
		call("drawString", () -> image.createGraphics().drawString("a", 1, 20));
		call("font names", () -> java.awt.GraphicsEnvironment.getLocalGraphicsEnvironment().getAvailableFontFamilyNames());
		call("ColorSpace", () -> java.awt.color.ColorSpace.getInstance(java.awt.color.ColorSpace.CS_GRAY).toRGB(new float[1]));
		call("EventQueue", () -> java.awt.EventQueue.invokeAndWait(() -> {}));
		call("HTMLEditorKit", () -> new javax.swing.text.html.HTMLEditorKit().createDefaultDocument());
		call("DataFlavor", () -> java.awt.datatransfer.SystemFlavorMap.getDefaultFlavorMap().getNativesForFlavors(null));
		call("AudioSystem", javax.sound.sampled.AudioSystem::getAudioFileTypes);
	}

	static void threads() {
		call("Thread", () -> {
			FutureTask<Object> task = new FutureTask<>(UUID::randomUUID);
			new Thread(task).start();
			task.get();
		});
		call("executor", () -> Executors.newCachedThreadPool().submit(() -> 1).get());
		call("scheduled executor", () -> Executors.newScheduledThreadPool(1).schedule(() -> 1, 1, TimeUnit.MILLISECONDS).get());
		call("CompletableFuture", () -> CompletableFuture.supplyAsync(() -> 1).orTimeout(1, TimeUnit.HOURS).get());
		call("parallel stream", () -> IntStream.range(0, 1000).parallel().sum());
		call("Timer", () -> new Timer(true).cancel());
		call("Cleaner", () -> java.lang.ref.Cleaner.create().register(new Object(), () -> {}));
		call("StackWalker", () -> StackWalker.getInstance().walk(Stream::count));
		call("shutdown hook", () -> Runtime.getRuntime().addShutdownHook(new Thread()));
		call("Thread.getAllStackTraces", Thread::getAllStackTraces);
		call("availableProcessors", () -> Runtime.getRuntime().availableProcessors());
		call("MemoryMXBean", () -> ManagementFactory.getMemoryMXBean().getHeapMemoryUsage());
		call("ThreadMXBean", () -> ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
		call("GarbageCollectorMXBean", ManagementFactory::getGarbageCollectorMXBeans);
		call("OperatingSystemMXBean", () -> ((com.sun.management.OperatingSystemMXBean) ManagementFactory
			.getOperatingSystemMXBean()).getTotalMemorySize());
		call("RuntimeMXBean.getName", () -> ManagementFactory.getRuntimeMXBean().getName());
		call("RuntimeMXBean.getInputArguments", () -> ManagementFactory.getRuntimeMXBean().getInputArguments());
		call("MBeanServer", ManagementFactory::getPlatformMBeanServer);
		call("ProcessHandle.current", () -> ProcessHandle.current().info());
	}

	static void classes() {
		call("Class.forName", () -> Class.forName("java.sql.Timestamp"));
		call("own resource", () -> Calls.class.getResourceAsStream("messages.properties").close());
		call("own resource by URL", () -> Calls.class.getResource("messages.properties").openStream().close());
		call("manifests", () -> Calls.class.getClassLoader().getResources("META-INF/MANIFEST.MF").nextElement().openStream().close());
		call("own JAR", () -> new JarFile("calls.jar").close());
		call("ServiceLoader", () -> ServiceLoader.load(java.nio.file.spi.FileSystemProvider.class).stream().count());
		call("Package", () -> Calls.class.getPackage().getImplementationVersion());
		call("Proxy", () -> Proxy.newProxyInstance(Calls.class.getClassLoader(), new Class<?>[] { Runnable.class }, (p, m, a) -> null));
		call("annotations", () -> Runnable.class.getAnnotations()[0].toString());
		call("Method.invoke", () -> Bean.class.getMethod("getSize").invoke(new Bean()));
		call("MethodHandle", () -> MethodHandles.lookup().findVirtual(Bean.class, "getSize", MethodType.methodType(int.class))
			.invoke(new Bean()));
		call("VarHandle", () -> MethodHandles.lookup().findVarHandle(Bean.class, "size", int.class));
		call("ModuleLayer", () -> ModuleLayer.boot().modules().size());
		call("setAccessible on an own field", () -> Bean.class.getDeclaredField("size").setAccessible(true));
		call("sun.misc.Unsafe", () -> Class.forName("sun.misc.Unsafe").getDeclaredField("theUnsafe").setAccessible(true));
		call("URLClassLoader", () -> new URLClassLoader(new URL[0]));
		call("System.loadLibrary", () -> System.loadLibrary("absent"));
		call("System.load", () -> System.load("/absent.so"));
		call("Runtime.exec", () -> Runtime.getRuntime().exec(new String[] { "/bin/true" }));
		call("ProcessBuilder", () -> new ProcessBuilder("true").start());
	}

	static void files(String home) {
		call("FileInputStream", () -> new FileInputStream(FILE));
		call("FileOutputStream", () -> new FileOutputStream(FILE, true));
		call("RandomAccessFile", () -> new RandomAccessFile(FILE, "r"));
		call("PrintWriter", () -> new PrintWriter("new"));
		call("File.exists", FILE::exists);
		call("File.length", FILE::length);
		call("File.list", () -> new File(".").list());
		call("File.mkdir", () -> new File("new").mkdir());
		call("File.renameTo", () -> FILE.renameTo(new File("new")));
		call("File.delete", () -> new File("new").delete());
		call("File.createTempFile", () -> File.createTempFile("new", null));
		call("File.getAbsolutePath", FILE::getAbsolutePath);
		call("File.getFreeSpace", FILE::getFreeSpace);
		call("Path.normalize", () -> PATH.resolve("../a").normalize());
		call("Path.toRealPath", PATH::toRealPath);
		call("Files.readString", () -> Files.readString(PATH));
		call("Files.writeString", () -> Files.writeString(Path.of("new"), ""));
		call("Files.exists", () -> Files.exists(PATH));
		call("Files.size", () -> Files.size(PATH));
		call("Files.walk", () -> Files.walk(Path.of(".")).count());
		call("Files.copy", () -> Files.copy(PATH, Path.of("new")));
		call("Files.createSymbolicLink", () -> Files.createSymbolicLink(Path.of("new"), PATH));
		call("Files.createTempDirectory", () -> Files.createTempDirectory("new"));
		call("Files.getFileStore", () -> Files.getFileStore(PATH));
		call("Files.probeContentType", () -> Files.probeContentType(Path.of("a.odd")));
		call("FileChannel", () -> FileChannel.open(PATH));
		call("AsynchronousFileChannel", () -> AsynchronousFileChannel.open(PATH));
		call("WatchService", () -> FileSystems.getDefault().newWatchService().close());
		call("Path.register", () -> Path.of(".").register(FileSystems.getDefault().newWatchService(), StandardWatchEventKinds.ENTRY_CREATE));
		call("ZipFile", () -> new ZipFile(FILE));
		call("file: URL", () -> new URL("file:file").openStream());
		call("a file of the JDK", () -> new FileInputStream(home + "/release").close());
		call("ByteBuffer.allocateDirect", () -> ByteBuffer.allocateDirect(8));
	}

	static void network(int port) {
		InetSocketAddress peer = new InetSocketAddress(LOOPBACK, port);
		URI uri = URI.create("http://127.0.0.1:" + port + "/");
		call("InetAddress of a literal", () -> InetAddress.getByName("127.0.0.1"));
		call("InetAddress of localhost", () -> InetAddress.getByName("localhost"));
		call("InetAddress.getLocalHost", () -> {
			try {
				InetAddress.getLocalHost();
			} catch (UnknownHostException unconfigured) {
			}
		});
		call("NetworkInterface", NetworkInterface::getNetworkInterfaces);
		call("URLConnection.guessContentTypeFromName", () -> URLConnection.guessContentTypeFromName("a.html"));
		call("CookieManager", () -> new CookieManager().get(uri, Map.of()));
		call("Selector", () -> Selector.open().close());
		call("Pipe", Pipe::open);
		call("SocketChannel.open", () -> SocketChannel.open().close());
		call("HttpClient", HttpClient::newHttpClient);
		call("Socket", () -> new Socket(LOOPBACK, port));
		call("SocketChannel.connect", () -> SocketChannel.open(peer));
		call("AsynchronousSocketChannel", () -> AsynchronousSocketChannel.open().connect(peer).get());
		call("DatagramChannel.send", () -> DatagramChannel.open().send(ByteBuffer.allocate(1), peer));
		call("ServerSocket", () -> new ServerSocket(8099, 1, LOOPBACK).close());
		call("ServerSocket on port 0", () -> new ServerSocket(0, 1, LOOPBACK).close());
		call("Unix socket", () -> SocketChannel.open(UnixDomainSocketAddress.of("absent")));
		call("HttpURLConnection", () -> uri.toURL().openConnection().connect());
		call("HttpClient.send", () -> HttpClient.newHttpClient().send(HttpRequest.newBuilder(uri).timeout(Duration.ofMinutes(1)).build(),
			HttpResponse.BodyHandlers.discarding()));
		call("ProxySelector.getDefault", ProxySelector::getDefault);
	}

	static void settings() {
		for (String name : List.of("java.version", "os.name", "line.separator", "java.vm.name", "user.home", "user.dir", "java.home"))
			call("property " + name, () -> System.getProperty(name));
		call("System.lineSeparator", System::lineSeparator);
		call("Runtime.version", Runtime::version);
		call("Integer.getInteger", () -> Integer.getInteger("a"));
		call("Boolean.getBoolean", () -> Boolean.getBoolean("a"));
		call("Color.getColor", () -> Color.getColor("a"));
		call("Font.getFont", () -> Font.getFont("a"));
		call("System.getProperties", System::getProperties);
		call("System.setProperty", () -> System.setProperty("a", "b"));
		call("System.clearProperty", () -> System.clearProperty("a"));
		call("System.getenv", () -> System.getenv("HOME"));
		call("the whole environment", System::getenv);
		call("Locale.setDefault", () -> Locale.setDefault(Locale.getDefault()));
		call("TimeZone.setDefault", () -> TimeZone.setDefault(TimeZone.getDefault()));
		call("SSLContext.setDefault", () -> SSLContext.setDefault(SSLContext.getDefault()));
		call("default host name verifier", () -> HttpsURLConnection.setDefaultHostnameVerifier((host, session) -> false));
		call("default socket factory", () -> HttpsURLConnection.setDefaultSSLSocketFactory(SSLContext.getDefault().getSocketFactory()));
		call("Security.addProvider", () -> Security.addProvider(new Provider("a", "1", "") {}));
		call("Security.removeProvider", () -> Security.removeProvider("a"));
		call("Security.setProperty", () -> Security.setProperty("a", "b"));
		call("Security.getProperty", () -> Security.getProperty("a"));
		call("System.setIn", () -> System.setIn(System.in));
	}

	public static void main(String[] arguments) throws Exception {
		text();
		security();
		data();
		media();
		threads();
		classes();
		files(arguments[1]);
		network(Integer.parseInt(arguments[0]));
		settings();
		System.exit(0);
	}
}
