# SPDX-License-Identifier: GPL-2.0-or-later
"""The site's broker, and the Java mail client that comes from it."""
import shutil

from osnc.site import plan, services
from osnc.site.narration import quote, step, verify
from osnc.wait import wait_for

JDK = "/usr/lib/jvm/default-java"
STATE = "/var/lib/jvm-broker"
LIBRARIES = ("jakarta-mail.jar", "jakarta-activation.jar")
JARS = ("mailer.jar", *LIBRARIES)
POLICY = f"""policy dte;
domain mailer = code jar="*/mailer.jar" | "*/jakarta-*.jar";
type cluster = socket host="{plan.MAIL}" | "node?.{plan.DOMAIN}" port=465 | 993;
type mime_settings = file path="*/.mailcap";
allow mailer cluster : connect;
allow mailer mime_settings : read;
"""
LAUNCHER = f"""#!/bin/sh
[ $# -gt 0 ] || set -- {" ".join(f"{node}.{plan.DOMAIN}" for node in plan.NODES)}
exec dvm-run --broker https://services.{plan.DOMAIN}:8443 --cache {plan.INSIDE}/desk/cache -- \\
	-cp {":".join(JARS)} Mailer {plan.ALICE} "$@" <{plan.INSIDE}/password
"""
# The site's certificate reaches the clients in the JDK's trust store.
PUBLISH = f"""
mkdir -p {STATE}/jars {STATE}/central/jdk
for jar in {" ".join(LIBRARIES)}; do cp /usr/share/java/$jar {STATE}/jars; done
{JDK}/bin/javac -J-XX:TieredStopAtLevel=1 -cp '{STATE}/jars/*' Mailer.java
{JDK}/bin/jar --create --file {STATE}/jars/mailer.jar Mailer.class
{JDK}/bin/keytool -importcert -noprompt -cacerts -storepass changeit -alias site -file ../certificate.pem
dvmctl jdk secure {JDK} {STATE}/central/jdk/default
chown -R jvm-broker: {STATE}
"""


def broker_prepare(site):
	step("the broker: a secured JDK, Jakarta Mail, a client and its policy")
	shutil.copy(f"{services.HERE}/Mailer.java", site.path("services"))
	site.run("services", "sh", "-ec", PUBLISH)
	site.start("broker")
	site.run("services", "dvmctl", "broker", "publish", "-", stdin=POLICY)
	quote(POLICY)
	enrolment = site.run("services", "dvmctl", "broker", "enroll")
	site.run("desk", "sh", "-ec", "umask 077; mkdir -p /etc/jvm-broker; cat >/etc/jvm-broker/site.json", stdin=enrolment)
	site.path("desk/mailer").write_text(LAUNCHER)
	site.path("desk/mailer").chmod(0o755)


def client_show(site):
	step("a Java mail client from the broker reaches the cluster and nothing else")
	printed = site.java()
	quote(printed)
	verify("Jakarta Mail submits a message and reads it by IMAP", "read: Jakarta Mail" in printed)
	translated = plan.POOL6.partition("/")[0] + plan.REMOTE
	targets = ["mx.remote.example:25", f"[{translated}]:25", f"{plan.MAIL}:{plan.PORTS['cluster']}", "/etc/passwd"]
	path = ":".join(f"{plan.INSIDE}/services/state/jars/{jar}" for jar in JARS)
	stock = site.run("desk", f"{JDK}/bin/java", "-Djava.net.preferIPv6Addresses=true", "-cp", path, "Mailer",
			 plan.ALICE, "--try", *targets)
	verify("on a stock JVM, the same code opens another server, another port and a file",
	       stock.count(" opened\n") == len(targets), stock)
	secured = site.run("desk", "./mailer", "--try", *targets)
	quote(secured)
	verify("from the broker, it is refused all of them", secured.count("AccessControlException") == len(targets))
	verify("the broker has the audit records",
	       wait_for("the audit records", lambda: "/etc/passwd" in site.run("services", "dvmctl", "broker", "audit")))
