// SPDX-License-Identifier: GPL-2.0-or-later
/* Callbacks and deferred work that JDK 17 runs in a saved or a fixed access control context. */
#include "jvm-broker/jdk/checks/rows.h"

#define DEFERRED "DvmDeferred."
#define OBJECT "Ljava/lang/Object;"
#define REMOTE "DvmRemoteChecks."

/* The method's first argument, which has this interface, is called in the context of the method's callers. */
#define TAKES_CALLBACK(member, interface) ENTRY_WITH(member, "(", KEPT "callback", "0c", interface)
#define AS_CREATOR(member, parameters) AROUND(member, parameters, KEPT "asCreator")

/* clang-format off */
static const struct jdk_hook rows[] = {
	/* Serialization, keys and logins */
	CLASS("java.base/java/io/ObjectInputStream$ValidationList"),
	TAKES_CALLBACK("register", "java.io.ObjectInputValidation"),
	CLASS("java.base/java/security/KeyStore$Builder$2"),
	FIELD("oldException"), /* tells the class from its anonymous sibling */
	KEEPS_CONTEXT,
	AS_CREATOR("getKeyStore", "()"),
	CLASS("java.base/java/security/KeyStore$Builder$FileBuilder"),
	KEEPS_CONTEXT,
	AS_CREATOR("getKeyStore", "()"),
	CLASS("java.base/javax/security/auth/login/LoginContext"),
	ADD_FIELD(JDK_MANAGER_FIELD),
	ENTRY("init", "(", DEFERRED "loginCreated", "t"),
	AROUND("invoke", "(", DEFERRED "loggingIn"),
	CLASS("java.xml/javax/xml/transform/TransformerException"),
	AROUND("getLocationString", "()", DEFERRED "withoutPermissions"),

	/* TLS, HTTP, LDAP and RMI */
	CLASS("java.base/sun/security/ssl/SSLConfiguration"),
	TAKES_CALLBACK("addHandshakeCompletedListener", "javax.net.ssl.HandshakeCompletedListener"),
	TAKES_CALLBACK("removeHandshakeCompletedListener", "javax.net.ssl.HandshakeCompletedListener"),
	CLASS("java.base/sun/security/ssl/SSLEngineImpl"),
	ADD_FIELD(JDK_MANAGER_FIELD),
	EXIT("<init>", "(Lsun/security/ssl/SSLContextImpl;" STRING, KEPT "keep", "t"),
	CLASS("java.base/sun/security/ssl/SSLEngineImpl$DelegatedTask"),
	FIELD("engine"),
	AROUND("run", "()", DEFERRED "handshaking"),
	CLASS("java.net.http/jdk/internal/net/http/PushGroup"),
	ENTRY("<init>", "(Ljava/net/http/HttpResponse$PushPromiseHandler;Ljdk/internal/net/http/HttpRequestImpl;"
	      "Ljava/util/concurrent/Executor;", DEFERRED "pushExecutor", "2"),
	CLASS("java.naming/com/sun/jndi/ldap/LdapBindingEnumeration"),
	KEEPS_CONTEXT,
	AS_CREATOR("createItem", "("),
	CLASS("java.naming/com/sun/jndi/ldap/LdapSearchEnumeration"),
	KEEPS_CONTEXT,
	AS_CREATOR("createItem", "("),
	/* The threads of RMI inherit no context, and one of them calls unreferenced(). */
	CLASS("java.rmi/sun/rmi/runtime/RuntimeUtil"),
	TAKES_CALLBACK("newUserThread", "java.lang.Runnable"),
	CLASS("java.rmi/sun/rmi/transport/DGCClient$EndpointEntry$RenewCleanThread"),
	AROUND("run", "()", REMOTE "renewing"),
	CLASS("java.rmi/sun/rmi/transport/tcp/TCPTransport$ConnectionHandler"),
	AROUND("run0", "()", DEFERRED "withoutPermissions"),

	/* Logging and the flight recorder */
	CLASS("java.base/jdk/internal/logger/BootstrapLogger$LogEvent"),
	KEEPS_CONTEXT,
	AS_CREATOR("log", "(Ljava/lang/System$Logger;"),
	AS_CREATOR("log", "(Lsun/util/logging/PlatformLogger$Bridge;"),
	CLASS("java.logging/java/util/logging/LogManager"),
	CALL("addConfigurationListener", "putIfAbsent(" OBJECT OBJECT ")" OBJECT, DEFERRED "putListener"),
	CLASS("jdk.jfr/jdk/jfr/internal/Control"),
	ADD_FIELD(JDK_MANAGER_FIELD),
	EXIT("<init>", "(", DEFERRED "controlCreated", "t0"),
	AS_CREATOR("combine", "("),
	AS_CREATOR("getValue", "("),
	AS_CREATOR("setValue", "("),
	CLASS("jdk.jfr/jdk/jfr/internal/WriteablePath"),
	KEEPS_CONTEXT,
	CLASS("jdk.jfr/jdk/jfr/internal/PlatformRecording"),
	KEEPS_CONTEXT,
	AS_CREATOR("makeDumpPath", "()"),
	AROUND("transferChunksWithRetry", "(Ljdk/jfr/internal/WriteablePath;", DEFERRED "dumping"),
	CLASS("jdk.jfr/jdk/jfr/internal/consumer/AbstractEventStream"),
	KEEPS_CONTEXT,
	AS_CREATOR("execute", "()"),
	CLASS("jdk.management.jfr/jdk/management/jfr/FlightRecorderMXBeanImpl$MXBeanListener"),
	KEEPS_CONTEXT,
	AS_CREATOR("recordingStateChanged", "("),

	/* Images and painting */
	CLASS("java.desktop/javax/imageio/spi/SubRegistry"),
	ENTRY("registerServiceProvider", "(", DEFERRED "providerRegistering", "0"),
	CALL("clear", "onDeregistration(Ljavax/imageio/spi/ServiceRegistry;" JAVA_CLASS ")V", DEFERRED "onDeregistration"),
	CLASS("java.desktop/javax/swing/ImageIcon"),
	EXIT("createComponent", "()", DEFERRED "componentShared", "r"),
	CLASS("java.desktop/javax/swing/RepaintManager"),
	ENTRY("nativeQueueSurfaceDataRunnable", "(", DEFERRED "surfaceTask", "21"),
	CALL("validateInvalidComponents", "validate()V", DEFERRED "validate"),
	CALL_FROM("paintDirtyRegions", "(Ljava/util/Map;", "paint(Ljava/awt/Graphics;)V", DEFERRED "paint"),
	CALL_FROM("paintDirtyRegions", "(Ljava/util/Map;", "paintImmediately(IIII)V", DEFERRED "paintImmediately"),
	CLASS("java.desktop/sun/awt/image/ImageWatched$WeakLink"),
	KEEPS_CONTEXT,
	AS_CREATOR("newInfo", "("),
};
/* clang-format on */

const struct jdk_table jdk_contexts_checks = CHECK_TABLE(rows);
