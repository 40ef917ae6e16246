// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/settings.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/retired.h"

#define AT(field) offsetof(struct broker_settings, field)

static const char *const levels[] = { "error", "warning", "notice", "info", "debug", NULL };
static const char *const modes[] = {
	[BROKER_MODE_REWRITE] = "rewrite", [BROKER_MODE_ATTEST] = "attest", [BROKER_MODE_AUTO] = "auto", NULL
};
static const char *const local_code_actions[] = {
	[BROKER_LOCAL_CODE_ALLOW] = "allow", [BROKER_LOCAL_CODE_WARN] = "warn", [BROKER_LOCAL_CODE_REFUSE] = "refuse", NULL
};

/* clang-format off */
static const struct keel_setting rows[] = {
	{ "user", KEEL_SETTING_STRING, AT(user), "jvm-broker", .restart = true,
	  .help = "User to switch to when started as root; empty = stay root." },
	{ "log_level", KEEL_SETTING_CHOICE, AT(log_level), "info", .choices = levels,
	  .help = "Log level: error, warning, notice, info (one line per request) or debug." },
	{ "hostname", KEEL_SETTING_STRING, AT(hostname), "",
	  .help = "Name in the certificates generated at first start; empty = the host name." },
	{ "workers", KEEL_SETTING_NUMBER, AT(workers), "0", 0, 256, .restart = true,
	  .help = "Worker threads for cache lookups and JAR processing; 0 = two per CPU, at least 4." },

	{ "http.listen", KEEL_SETTING_STRINGS, AT(http_listen), "*:8480", .restart = true,
	  .help = "HTTP listen addresses: ADDRESS:PORT, [IPV6]:PORT or *:PORT." },
	{ "http.timeout", KEEL_SETTING_SECONDS, AT(timeout), "1m", 1, 3600, .restart = true,
	  .help = "Idle timeout of client connections." },
	{ "https.listen", KEEL_SETTING_STRINGS, AT(https_listen), "*:8443", .restart = true,
	  .help = "HTTPS listen addresses." },
	{ "https.certificate", KEEL_SETTING_STRING, AT(tls_certificate), "/var/lib/jvm-broker/tls/certificate.pem", .restart = true,
	  .help = "HTTPS certificate chain (PEM); generated with its key if neither file exists." },
	{ "https.key", KEEL_SETTING_STRING, AT(tls_key), "/var/lib/jvm-broker/tls/key.pem", .restart = true,
	  .help = "HTTPS private key (PEM)." },

	{ "access.networks", KEEL_SETTING_STRINGS, AT(access_networks), "",
	  .help = "Networks whose clients need no credentials: ADDRESS or ADDRESS/LENGTH; if this and access.users are empty, the loopback addresses." },
	{ "access.users", KEEL_SETTING_STRING, AT(access_users), "",
	  .help = "File with a line USER:PASSWORD for each client that may use the repository from any address; empty = none." },

	{ "serve.mode", KEEL_SETTING_CHOICE, AT(mode), "auto", .choices = modes,
	  .help = "attest = verify JARs and serve them unchanged, with a signed attestation; rewrite = verify, instrument and sign them; auto = rewrite if a limit, guard or hook is set, otherwise attest." },

	{ "upstream.from", KEEL_SETTING_STRING, AT(upstream), "/var/lib/jvm-broker/jars",
	  .help = "Upstream repository: a directory, or an http:// or https:// URL." },
	{ "upstream.fallback", KEEL_SETTING_STRINGS, AT(fallback), "",
	  .help = "Further directories or URLs, searched in order for a file that the earlier repositories do not have." },
	{ "upstream.routes", KEEL_SETTING_STRINGS, AT(routes), "",
	  .help = "The repositories of Maven groups, each as GROUP REPOSITORY; subgroups are included, and the group * stands for all others. No other repository is asked for the group." },
	{ "upstream.roots", KEEL_SETTING_STRINGS, AT(roots), "",
	  .help = "Further directories that symbolic links in an upstream directory may lead to." },
	{ "upstream.netrc", KEEL_SETTING_STRING, AT(netrc), "",
	  .help = "File in netrc format with the credentials of upstream repositories; empty = only those in URLs." },
	{ "upstream.proxy", KEEL_SETTING_STRING, AT(proxy), "",
	  .help = "URL of the HTTP or SOCKS proxy for upstream requests; empty = none." },
	{ "upstream.no_proxy", KEEL_SETTING_STRING, AT(no_proxy), "",
	  .help = "Comma-separated hosts, domains and networks that are reached without the proxy." },
	{ "upstream.checksums", KEEL_SETTING_BOOL, AT(checksums), "true",
	  .help = "Refuse a JAR that does not match its upstream .md5, .sha1, .sha256 or .sha512 file." },
	{ "upstream.downloads", KEEL_SETTING_NUMBER, AT(downloads), "64", 2, 1024, .restart = true,
	  .help = "Maximum number of concurrent downloads." },
	{ "upstream.authority", KEEL_SETTING_STRING, AT(authority), "",
	  .help = "CA certificates (PEM) for HTTPS upstreams; empty = the system trust store." },
	{ "upstream.fresh", KEEL_SETTING_SECONDS, AT(fresh), "10m", 0, 31536000,
	  .help = "Time for which a remote file other than a Maven release is served from the cache without revalidation." },
	{ "upstream.fresh_missing", KEEL_SETTING_SECONDS, AT(fresh_missing), "1m", 0, 31536000,
	  .help = "Time for which a missing remote file is not requested again; upstream.fresh applies if it is shorter." },
	{ "upstream.mutable", KEEL_SETTING_STRINGS, AT(mutable), "",
	  .help = "Maven releases that are revalidated like snapshots instead of keeping their first bytes: shell patterns of paths." },
	{ "upstream.compare_interval", KEEL_SETTING_SECONDS, AT(compare_interval), "1d", 0, 31536000,
	  .help = "Interval at which the releases that clients have requested meanwhile are compared with upstream; 0 = never." },
	{ "upstream.timeout", KEEL_SETTING_SECONDS, AT(upstream_timeout), "30s", 1, 3600,
	  .help = "Inactivity timeout of upstream requests." },

	{ "verify.image", KEEL_SETTING_STRING, AT(image), "/usr/lib/jvm/default-java/lib/modules",
	  .help = "The lib/modules file of the clients' JDK, against which links are checked; empty or missing = defer all link checks to run time." },
	{ "verify.class_path", KEEL_SETTING_STRINGS, AT(class_path), "",
	  .help = "JARs that clients have on their class path besides the requested one." },
	{ "verify.strict", KEEL_SETTING_BOOL, AT(strict), "true",
	  .help = "Also verify tar archives, compressed files, JDK images and the classes that a ZIP conceals, and refuse those that cannot be read; otherwise only log them." },
	{ "verify.tolerated", KEEL_SETTING_STRINGS, AT(tolerated), "",
	  .help = "Archives that are served although they fail verification, in attest mode with the verdict failed: shell patterns of paths." },

	{ "policy.replace", KEEL_SETTING_BOOL, AT(replace), "true",
	  .help = "Replace a class that fails verification with one that throws the error." },
	{ "policy.certify", KEEL_SETTING_BOOL, AT(certify), "true",
	  .help = "Insert run-time link checks for classes that the broker does not know." },
	{ "policy.work", KEEL_SETTING_NUMBER, AT(work), "0",
	  .help = "Limit on an application's method calls and loop iterations; 0 = no limit." },
	{ "policy.memory", KEEL_SETTING_SIZE, AT(octets), "0",
	  .help = "Limit on the bytes that an application allocates, including freed ones; 0 = no limit." },
	{ "policy.threads", KEEL_SETTING_NUMBER, AT(threads), "0",
	  .help = "Limit on the threads that an application starts; 0 = no limit." },
	{ "policy.resources", KEEL_SETTING_NUMBER, AT(resources), "0",
	  .help = "Limit on the files, connections and processes that an application opens; 0 = no limit." },
	{ "policy.limits", KEEL_SETTING_STRINGS, AT(limits), "",
	  .help = "Domains with separate limits, each as NAME jar=PATTERN work=N memory=SIZE threads=N resources=N; jar may be repeated, and an omitted limit has the value of the setting above." },
	{ "policy.guarded", KEEL_SETTING_STRINGS, AT(guarded), "",
	  .help = "Calls to guard: shell patterns of CLASS.METHOD, such as java.lang.System.exit. A call is also guarded if it names a subtype that inherits the method; reflection is not." },
	{ "policy.guard", KEEL_SETTING_STRING, AT(guard), "dvm.Guard.refuse",
	  .help = "Public static method called before a guarded call, with the callee's name as a String; dvm.Guard.refuse throws SecurityException, dvm.Guard.tell prints to standard error." },
	{ "policy.entry_hook", KEEL_SETTING_STRING, AT(entry_hook), "",
	  .help = "Public static method called on entry to every method, with that method's name as a String; empty = none." },
	{ "policy.exit_hook", KEEL_SETTING_STRING, AT(exit_hook), "",
	  .help = "Public static method called before every return, with the method's name as a String; empty = none." },
	{ "policy.exempt", KEEL_SETTING_STRINGS, AT(exempt), "",
	  .help = "JARs that get no limits, guards or hooks: shell patterns of paths, such as org/example/*; * also matches a slash." },

	{ "runtime.package", KEEL_SETTING_STRING, AT(package), "dvm",
	  .help = "Java package of the runtime classes." },
	{ "runtime.classes", KEEL_SETTING_STRING, AT(classes), "",
	  .help = "JAR with the site's own guards and hooks, copied into the runtime JAR; empty = none." },

	{ "signing.certificate", KEEL_SETTING_STRING, AT(certificate), "/var/lib/jvm-broker/signing/certificate.pem",
	  .help = "Code signing certificate chain (PEM); generated with its key if neither file exists." },
	{ "signing.key", KEEL_SETTING_STRING, AT(key), "/var/lib/jvm-broker/signing/key.pem",
	  .help = "Code signing key (PEM); it must be RSA, whose signatures are reproducible." },

	{ "central.path", KEEL_SETTING_STRING, AT(central_path), "", .restart = true,
	  .help = "Directory of the published policy, revocations, audit records and secured JDKs; empty = central control is off." },
	{ "central.audit_size", KEEL_SETTING_SIZE, AT(audit_size), "256M", 1u << 16, 1ull << 50,
	  .help = "Size in bytes at which the audit file is rotated; one older file is kept." },
	{ "central.archives", KEEL_SETTING_BOOL, AT(archives), "true",
	  .help = "Build class-data archives for the applications that dvm-run starts, as AOT caches for Java 25 and later." },
	{ "central.prune_after", KEEL_SETTING_SECONDS, AT(prune_after), "30d", 0, 315360000,
	  .help = "Time after which dvm-run removes unused JDKs, JARs and archives from its cache; 0 = never." },
	{ "central.local_code", KEEL_SETTING_CHOICE, AT(local_code), "warn", .choices = local_code_actions,
	  .help = "What dvm-run does if a command can load code that has not come from the broker: allow, warn or refuse." },
	{ "console.listen", KEEL_SETTING_STRING, AT(console_listen), "", .restart = true,
	  .help = "Listen address of the web console, which needs central.path; empty = disabled." },
	{ "console.tls", KEEL_SETTING_BOOL, AT(console_tls), "true", .restart = true,
	  .help = "Serve the console over HTTPS, with https.certificate." },

	{ "cache.path", KEEL_SETTING_STRING, AT(cache_path), "/var/lib/jvm-broker/cache", .restart = true,
	  .help = "Cache directory; it may be emptied while the broker is stopped, which also drops all kept releases." },
	{ "cache.releases_size", KEEL_SETTING_SIZE, AT(releases_size), "20G", 0, 1ull << 50, .restart = true,
	  .help = "Bytes for the copies of remote Maven releases, besides cache.size; above it, a new release keeps only its digest." },
	{ "cache.size", KEEL_SETTING_SIZE, AT(cache_size), "10G", 1u << 20, 1ull << 50, .restart = true,
	  .help = "Cache size in bytes; least recently used objects are evicted above it." },

	{ "limits.file_size", KEEL_SETTING_SIZE, AT(file_size), "512M", 1024, 1ull << 31,
	  .help = "Maximum size of an upstream file in bytes." },
	{ "limits.unpacked", KEEL_SETTING_SIZE, AT(unpacked), "2G", 1024, 1ull << 36,
	  .help = "Maximum unpacked size of an archive in bytes." },
	{ "limits.container_memory", KEEL_SETTING_SIZE, AT(container_memory), "1G", 1u << 26, 1ull << 40,
	  .help = "Maximum memory in bytes for unpacking the tar archives, packages and compressed data of one file." },
	{ "limits.container_time", KEEL_SETTING_SECONDS, AT(container_time), "5m", 1, 86400,
	  .help = "Maximum time for unpacking the tar archives, packages and compressed data of one file." },
	{ "limits.waiting", KEEL_SETTING_NUMBER, AT(waiting), "1000", 1, 1000000,
	  .help = "Maximum number of requests in flight; further requests get status 503." },
	{ "limits.client_requests", KEEL_SETTING_NUMBER, AT(client_requests), "250", 0, 1000000,
	  .help = "Maximum number of requests in flight from one address or IPv6 /64; further ones get status 429; 0 = no limit." },
	{ "limits.client_connections", KEEL_SETTING_NUMBER, AT(client_connections), "2000", 0, 1000000,
	  .help = "Maximum number of connections from one address or IPv6 /64; further ones are closed; 0 = no limit." },
	{ "limits.trusted_networks", KEEL_SETTING_STRINGS, AT(trusted_networks), "",
	  .help = "Networks, such as those of proxies, that are exempt from the two limits for one address." },
	{ "limits.least_rate", KEEL_SETTING_SIZE, AT(least_rate), "1k",
	  .help = "Bytes per second that a client must keep up while it sends a request or reads a response; 0 = no limit." },
	{ "limits.rate_grace", KEEL_SETTING_SECONDS, AT(rate_grace), "30s", 1, 3600,
	  .help = "Time by which a client may fall behind limits.least_rate before its connection is closed." },

	{ "metrics.listen", KEEL_SETTING_STRING, AT(metrics_listen), "127.0.0.1:9728", .restart = true,
	  .help = "HTTP listen address for /metrics and /health; empty = disabled." },
	{ "control.path", KEEL_SETTING_STRING, AT(control_path), "/run/jvm-broker/control", .restart = true,
	  .help = "Control socket for dvmctl; empty = disabled." },
	{ "control.group", KEEL_SETTING_STRING, AT(control_group), "", .restart = true,
	  .help = "Group that may use the control socket besides root and the broker's user; empty = none." },
};

static const struct keel_retired retired[] = {
	{ .name = "defaults", .value = "0.6",
	  .sentence = "The recommended values are built in; set each value that must differ." },
	{ .name = "central.aot", .value = "true",
	  .sentence = "Class-data archives for Java 25 and later are always AOT caches." },
};
/* clang-format on */

const struct keel_settings broker_settings_table = {
	.rows = rows,
	.n = KEEL_COUNT(rows),
	.size = sizeof(struct broker_settings),
	.retired = retired,
	.n_retired = KEEL_COUNT(retired),
	.offset_retired = AT(retired),
};
