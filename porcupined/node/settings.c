// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/settings.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/auth/address.h"
#include "porcupined/auth/password.h"
#include "porcupined/mail/queue/limit.h"
#include "porcupined/protocol/imap/imap.h"
#include "porcupined/node/milters.h"
#include "porcupined/node/oauth_settings.h"
#include "porcupined/node/queue_settings.h"
#include "porcupined/node/retention_settings.h"
#include "porcupined/store/types.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/networks.h"
#include "tools/lib/keel/number.h"

#define AT(field) offsetof(struct node_settings, field)
#define CLUSTER NODE_SETTING_CLUSTER
#define ALIKE (NODE_SETTING_CLUSTER | NODE_SETTING_ALIKE)
#define LIVE NODE_SETTING_LIVE

static const char *const tls_ways[] = { "opportunistic", "required", "verified", NULL };
static const char *const failure_actions[] = { "defer", "accept", NULL };
static const char *const validations[] = { "signature", "introspection", NULL };
static const char *const levels[] = { "error", "warning", "notice", "info", "debug", NULL };

/* clang-format off */
static const struct keel_setting rows[] = {
	{ "user", KEEL_SETTING_STRING, AT(user), "porcupine", .restart = true,
	  .help = "User to switch to when started as root; empty = keep running as root." },
	{ "log_level", KEEL_SETTING_CHOICE, AT(log_level), "info", .choices = levels,
	  .help = "Log level: error, warning, notice, info (one line per message and login) or debug." },
	{ "hostname", KEEL_SETTING_STRING, AT(hostname), "",
	  .help = "Host name in greetings, trace fields and the self-signed certificate; empty = the system's host name." },
	{ "postmaster", KEEL_SETTING_STRING, AT(postmaster), "", .flags = ALIKE,
	  .help = "Recipient of mail for <postmaster> and for local domains without a postmaster address; empty = the postmaster account of a local domain." },
	{ "loops", KEEL_SETTING_NUMBER, AT(loops), "0", 0, 256, .restart = true,
	  .help = "Number of event loop threads; 0 = one per CPU." },
	{ "workers", KEEL_SETTING_NUMBER, AT(workers), "0", 0, 256, .restart = true,
	  .help = "Number of worker threads for blocking work (password hashing, mailbox listings, disk reads); 0 = two per CPU, at least 4." },

	{ "smtp.listen", KEEL_SETTING_STRINGS, AT(smtp_listen), "*:25", .restart = true,
	  .help = "SMTP listen addresses: ADDRESS:PORT, [IPV6]:PORT, *:PORT or unix:PATH." },
	{ "smtp.timeout", KEEL_SETTING_SECONDS, AT(smtp_timeout), "5m", 1, 86400, .flags = CLUSTER,
	  .help = "Idle timeout of SMTP and LMTP sessions." },
	{ "smtp.message_size", KEEL_SETTING_SIZE, AT(message_size), "50M", 65536, 1u << 30, .restart = true, .flags = ALIKE,
	  .help = "Maximum message size, in bytes." },
	{ "smtp.text_line", KEEL_SETTING_SIZE, AT(text_line), "0", 0, 1u << 30, .flags = ALIKE,
	  .help = "Maximum length of a message line, in bytes including CRLF; 0 = no limit. RFC 5321 specifies 1000." },
	{ "smtp.require_crlf", KEEL_SETTING_BOOL, AT(require_crlf), "false", .flags = ALIKE,
	  .help = "Refuse commands and messages with a bare CR or LF, instead of repairing their line ends." },
	{ "smtp.origin", KEEL_SETTING_STRING, AT(origin), "", .flags = ALIKE,
	  .help = "Domain of senders and recipients that have none, such as root; empty = the host name." },
	{ "smtp.relay_networks", KEEL_SETTING_STRINGS, AT(relay_networks), "", .flags = ALIKE,
	  .help = "Networks, as ADDRESS or ADDRESS/LENGTH, whose clients may send mail to any domain through smtp.listen without a login." },
	{ "smtp.dsn", KEEL_SETTING_BOOL, AT(smtp_dsn), "false", .flags = ALIKE,
	  .help = "Offer delivery status notifications (RFC 3461) on smtp.listen; submission always offers them." },
	{ "sendmail.listen", KEEL_SETTING_STRINGS, AT(sendmail_listen), "", .restart = true,
	  .help = "Sockets (unix:PATH) for porcupine-sendmail, through which every local user may send mail to any domain." },
	{ "submission.listen", KEEL_SETTING_STRINGS, AT(submission_listen), "*:587", .restart = true,
	  .help = "Listen addresses for authenticated submission with STARTTLS." },
	{ "submissions.listen", KEEL_SETTING_STRINGS, AT(submissions_listen), "*:465", .restart = true,
	  .help = "Listen addresses for authenticated submission with implicit TLS." },
	{ "submission.require_own_from", KEEL_SETTING_BOOL, AT(require_own_from), "false", .flags = ALIKE,
	  .help = "Refuse a login's message unless its From address is the account's, an alias of it, or granted by porcupinectl user grant. A message without From gets the account's address." },
	{ "submission.plaintext_on_loopback", KEEL_SETTING_BOOL, AT(submission_plaintext), "false",
	  .help = "Allow submission logins without TLS on loopback." },
	{ "lmtp.listen", KEEL_SETTING_STRINGS, AT(lmtp_listen), "unix:/run/porcupine/lmtp", .restart = true,
	  .help = "LMTP listen addresses." },
	{ "pop3.listen", KEEL_SETTING_STRINGS, AT(pop3_listen), "*:110", .restart = true,
	  .help = "Listen addresses for POP3 with STLS." },
	{ "pop3s.listen", KEEL_SETTING_STRINGS, AT(pop3s_listen), "*:995", .restart = true,
	  .help = "Listen addresses for POP3 with implicit TLS." },
	{ "pop3.timeout", KEEL_SETTING_SECONDS, AT(pop3_timeout), "10m", 1, 86400, .flags = CLUSTER,
	  .help = "Idle timeout of POP3 sessions; RFC 1939 requires at least 10 minutes." },
	{ "pop3.plaintext_on_loopback", KEEL_SETTING_BOOL, AT(pop3_plaintext), "false",
	  .help = "Allow POP3 logins without TLS on loopback." },

	{ "sieve.site_account", KEEL_SETTING_STRING, AT(sieve_site_account), "", .flags = ALIKE,
	  .help = "Account whose Sieve scripts before and after run for all mail, and whose others are global includes; empty = none." },
	{ "managesieve.listen", KEEL_SETTING_STRINGS, AT(managesieve_listen), "", .restart = true,
	  .help = "Listen addresses for ManageSieve with STARTTLS." },
	{ "managesieve.timeout", KEEL_SETTING_SECONDS, AT(managesieve_timeout), "30m", 1, 86400, .flags = CLUSTER,
	  .help = "Idle timeout of ManageSieve sessions; RFC 5804 requires at least 30 minutes." },
	{ "managesieve.plaintext_on_loopback", KEEL_SETTING_BOOL, AT(managesieve_plaintext), "false",
	  .help = "Allow ManageSieve logins without TLS on loopback." },

	{ "imap.listen", KEEL_SETTING_STRINGS, AT(imap_listen), "*:143", .restart = true,
	  .help = "Listen addresses for IMAP with STARTTLS." },
	{ "imaps.listen", KEEL_SETTING_STRINGS, AT(imaps_listen), "*:993", .restart = true,
	  .help = "Listen addresses for IMAP with implicit TLS." },
	{ "imap.timeout", KEEL_SETTING_SECONDS, AT(imap_timeout), "30m", 1, 86400, .flags = CLUSTER,
	  .help = "Idle timeout of IMAP sessions, also during IDLE; RFC 3501 requires at least 30 minutes." },
	{ "imap.cache_size", KEEL_SETTING_SIZE, AT(imap_cache_size), "128M", 0, 1ull << 36, .restart = true,
	  .help = "Memory for parsed headers, structures and sort keys, about 1 KiB per message; 0 = no cache." },
	{ "imap.plaintext_on_loopback", KEEL_SETTING_BOOL, AT(imap_plaintext), "false",
	  .help = "Allow IMAP logins without TLS on loopback." },
	{ "imap.default_mailboxes", KEEL_SETTING_STRINGS, AT(imap_default_mailboxes), "", .flags = ALIKE,
	  .help = "Mailboxes that a new account gets besides INBOX, all subscribed; at most 16." },
	{ "imap.compress", KEEL_SETTING_BOOL, AT(imap_compress), "true", .flags = CLUSTER,
	  .help = "Offer COMPRESS=DEFLATE to IMAP clients that have logged in." },
	{ "imap.acl", KEEL_SETTING_BOOL, AT(imap_acl), "false", .flags = CLUSTER,
	  .help = "Show shared mailboxes below Other Users/, and let users share their own with the IMAP ACL commands." },
	{ "proxy.networks", KEEL_SETTING_STRINGS, AT(proxy_networks), "",
	  .help = "Networks (ADDRESS or ADDRESS/LENGTH) of load balancers; each of their connections to a mail port must start with a PROXY header, version 1 or 2, within tls.timeout." },
	{ "store.path", KEEL_SETTING_STRING, AT(store_path), "/var/lib/porcupine/store", .restart = true,
	  .help = "Directory of the mail store; created if missing." },
	{ "store.segment_size", KEEL_SETTING_SIZE, AT(store_segment_size), "64M", 1u << 20, 1ull << 32, .restart = true,
	  .help = "Size of a log segment." },
	{ "store.body_memory", KEEL_SETTING_SIZE, AT(store_body_memory), "256k", 16384, 1u << 30, .restart = true,
	  .help = "Memory limit for one incoming message; a larger message spills to a file." },
	{ "store.total_memory", KEEL_SETTING_SIZE, AT(store_total_memory), "64M", 1u << 20, 1ull << 40, .restart = true,
	  .help = "Memory limit for all incoming messages together; above it, each message spills to a file at 64 KiB." },
	{ "store.reserve", KEEL_SETTING_SIZE, AT(store_reserve), "64M", 0, 1ull << 40, .restart = true,
	  .help = "Minimum free space on the store's file system; below it, new mail is refused." },
	{ "store.compress", KEEL_SETTING_BOOL, AT(store_compress), "false", .restart = true,
	  .help = "Compress messages with zstd when that saves space." },
	{ "store.background_compaction", KEEL_SETTING_BOOL, AT(store_compaction), "true", .restart = true,
	  .help = "Reclaim the space of deleted mail in the background." },

	{ "tls.certificate", KEEL_SETTING_STRING, AT(tls_certificate), "/var/lib/porcupine/tls/certificate.pem",
	  .help = "Certificate chain file (PEM); empty = TLS is disabled." },
	{ "tls.key", KEEL_SETTING_STRING, AT(tls_key), "/var/lib/porcupine/tls/key.pem",
	  .help = "Private key file (PEM)." },
	{ "tls.self_signed", KEEL_SETTING_BOOL, AT(tls_self_signed), "true",
	  .help = "Create a self-signed certificate if neither tls.certificate nor tls.key exists." },
	{ "tls.timeout", KEEL_SETTING_SECONDS, AT(tls_timeout), "1m", 1, 3600, .flags = CLUSTER,
	  .help = "Timeout of a TLS handshake." },

	{ "limits.connections", KEEL_SETTING_NUMBER, AT(connections), "20000", 1, 1000000,
	  .help = "Maximum number of concurrent sessions on the mail ports; at the limit, an old session without a login gives way to a new one." },
	{ "limits.connections_per_address", KEEL_SETTING_NUMBER, AT(connections_per_address), "50", 0, 1000000, .flags = CLUSTER,
	  .help = "Maximum number of concurrent sessions per client address (IPv6: per /64), on the mail ports and again on the HTTP ports; 0 = no limit." },
	{ "limits.sessions_per_user", KEEL_SETTING_NUMBER, AT(sessions_per_user), "0", 0, 1000000, .flags = CLUSTER,
	  .help = "Maximum number of logged-in sessions per account, protocol and node, which then no longer count against limits.connections_per_address; 0 = they count by address." },
	{ "limits.memory_per_user", KEEL_SETTING_SIZE, AT(memory_per_user), "0", 0, 1ull << 40,
	  .help = "Memory of one account's IMAP sessions together on a node; at this limit, a command that needs over 256 KiB gets NO [LIMIT]; 0 = no limit." },
	{ "limits.reserved_connections", KEEL_SETTING_NUMBER, AT(reserved_connections), "0", 0, 1000000, .flags = CLUSTER,
	  .help = "Number of sessions that each protocol's listeners accept even when limits.connections is reached." },
	{ "limits.login_timeout", KEEL_SETTING_SECONDS, AT(login_timeout), "0", 0, 86400, .flags = CLUSTER,
	  .help = "Time from a connection to its login, for IMAP, POP3, ManageSieve and submission; 0 = no limit." },
	{ "limits.least_rate", KEEL_SETTING_SIZE, AT(least_rate), "0", 0, 1u << 30, .flags = CLUSTER,
	  .help = "Bytes a second at which a client must send a command or message that it has begun, and read a reply; exempt addresses need not on the mail ports; 0 = no limit." },
	{ "limits.rate_grace", KEEL_SETTING_SECONDS, AT(rate_grace), "3m", 1, 86400, .flags = CLUSTER,
	  .help = "Time by which a transfer may fall behind limits.least_rate." },
	{ "limits.messages_per_minute", KEEL_SETTING_NUMBER, AT(messages_per_minute), "600", 0, 1000000, .flags = CLUSTER,
	  .help = "Maximum number of messages per minute and client address (IPv6: per /64); 0 = no limit." },
	{ "limits.failed_logins_per_minute", KEEL_SETTING_NUMBER, AT(failed_logins_per_minute), "30", 0, 1000000, .flags = CLUSTER,
	  .help = "Maximum number of failed logins per minute and client address (IPv6: per /64), including logins deferred because too many are pending; above it, every login from the address gets a temporary failure; 0 = no limit." },
	{ "limits.failed_logins_per_user", KEEL_SETTING_NUMBER, AT(failed_logins_per_user), "0", 0, 1000000, .flags = CLUSTER,
	  .help = "Maximum number of failed logins per minute for one user name from one client address, also an exempt one; above it, only that user gets a temporary failure there; keep it well below limits.failed_logins_per_minute; 0 = no limit." },
	{ "limits.guesses_per_client", KEEL_SETTING_NUMBER, AT(guesses_per_client), "0", 0, 100000, .flags = CLUSTER,
	  .help = "Number of different wrong passwords that a client address (IPv6: a /64) may try at once, over all nodes, and then one a minute; an exempt address has that many for each account; 0 = no limit." },
	{ "limits.guesses_per_account", KEEL_SETTING_NUMBER, AT(guesses_per_account), "0", 0, 100000, .flags = CLUSTER,
	  .help = "Number of different wrong passwords that all clients together may try for one account at once, over all nodes, and then one a minute; above it, only exempt addresses and those that have logged in to the account within 30 days may log in; 0 = no limit." },
	{ "limits.nat64_prefixes", KEEL_SETTING_STRINGS, AT(nat64_prefixes), "", .flags = CLUSTER,
	  .help = "NAT64 prefixes (RFC 6052) besides 64:ff9b::/96 through which IPv4 clients arrive; the limits count such a client by its IPv4 address." },
	{ "limits.trusted_networks", KEEL_SETTING_STRINGS, AT(trusted_networks), "", .flags = CLUSTER,
	  .help = "Networks (ADDRESS or ADDRESS/LENGTH) that are exempt from the per-address limits, such as webmail hosts." },
	{ "limits.exempt_loopback", KEEL_SETTING_BOOL, AT(exempt_loopback), "true",
	  .help = "Exempt 127.0.0.0/8, ::1 and Unix sockets from the per-address limits." },
	{ "limits.recipients", KEEL_SETTING_NUMBER, AT(recipients), "1000", 100, 30000, .flags = ALIKE,
	  .help = "Maximum number of recipients per message." },
	{ "limits.outside_recipients_per_hour", KEEL_SETTING_NUMBER, AT(outside_recipients_per_hour), "0", 0, QUEUE_LIMIT_MAX, .flags = ALIKE,
	  .help = "Maximum number of recipients in other domains to which one account sends at once and per hour, over all nodes; above it, the account's mail is deferred and the postmaster is notified; 0 = no limit. porcupinectl user limit sets exceptions." },
	{ "limits.outside_recipients_per_day", KEEL_SETTING_NUMBER, AT(outside_recipients_per_day), "0", 0, QUEUE_LIMIT_MAX, .flags = ALIKE,
	  .help = "Maximum number of recipients in other domains to which one account sends at once and per day, over all nodes; above it, the account's mail is deferred and the postmaster is notified; 0 = no limit. porcupinectl user limit sets exceptions." },
	{ "limits.messages", KEEL_SETTING_NUMBER, AT(messages), "0", 0, 1u << 31, .flags = CLUSTER,
	  .help = "Maximum number of messages per session; 0 = no limit." },
	{ "limits.commands", KEEL_SETTING_NUMBER, AT(commands), "1000", 0, 1u << 31, .flags = CLUSTER,
	  .help = "Maximum number of SMTP commands in a session without a message; 0 = no limit." },
	{ "limits.errors", KEEL_SETTING_NUMBER, AT(errors), "20", 0, 1u << 31, .flags = CLUSTER,
	  .help = "Maximum number of invalid commands per session; 0 = no limit." },
	{ "limits.logins", KEEL_SETTING_NUMBER, AT(logins), "3", 1, 1000, .flags = CLUSTER,
	  .help = "Maximum number of failed logins per session." },

	{ "dkim.trusted_users", KEEL_SETTING_STRINGS, AT(dkim_users), "root",
	  .help = "System users, by name or UID, whose mail through sendmail gets a DKIM signature for any From address in a domain with keys." },
	{ "dkim.trusted_networks", KEEL_SETTING_STRINGS, AT(dkim_networks), "", .flags = ALIKE,
	  .help = "Those of smtp.relay_networks whose mail gets a DKIM signature for any From address in a domain with keys. List no host that forwards mail from outside." },
	{ "forward.spam", KEEL_SETTING_BOOL, AT(forward_spam), "true", .flags = ALIKE,
	  .help = "Let aliases and Sieve redirects send mail that a milter has marked as spam to other domains." },
	{ "forward.keep_refused", KEEL_SETTING_BOOL, AT(keep_refused_redirects), "false", .flags = ALIKE,
	  .help = "If a Sieve redirect fails and the script has stored no copy, deliver the message to the account instead of bouncing it." },
	{ "limits.script_messages_per_hour", KEEL_SETTING_NUMBER, AT(sieve_messages_per_hour), "200", 1, QUEUE_LIMIT_MAX, .flags = ALIKE,
	  .help = "Maximum number of redirects, replies and notifications that one account's Sieve script sends per hour; further ones wait in the queue for up to a day." },
	{ "limits.replies_per_sender", KEEL_SETTING_NUMBER, AT(sieve_replies_per_sender), "0", 0, 1000000, .flags = ALIKE,
	  .help = "Maximum number of vacation replies and rejection reports that all accounts together send per hour to one sender that has not logged in; 0 = no limit." },
	{ "queue.smarthost", KEEL_SETTING_STRING, AT(smarthost), "", .restart = true,
	  .help = "Relay for all outbound mail, as HOST:PORT, [HOST]:PORT or [HOST] (port 25), where HOST is a name or an address; empty = deliver to each domain's MX hosts. A reload that changes it is refused." },
	{ "queue.smarthost_user", KEEL_SETTING_STRING, AT(smarthost_user), "",
	  .help = "User name for authentication at the smarthost; empty = no authentication." },
	{ "queue.smarthost_password_file", KEEL_SETTING_STRING, AT(smarthost_password_file), "",
	  .help = "File whose first line is the smarthost password." },
	{ "queue.tls", KEEL_SETTING_CHOICE, AT(queue_tls), "opportunistic", .choices = tls_ways, .flags = ALIKE,
	  .help = "Outbound STARTTLS policy: opportunistic (used if offered), required, or verified (required, with a valid certificate for the server's name). Credentials are sent without TLS only on loopback." },
	{ "queue.dane", KEEL_SETTING_BOOL, AT(queue_dane), "false", .flags = ALIKE,
	  .help = "Verify MX hosts by their TLSA records (DANE, RFC 7672). Mail is deferred if the certificate does not match or DNSSEC validation fails for the domain." },
	{ "queue.mta_sts", KEEL_SETTING_BOOL, AT(queue_mta_sts), "false", .flags = ALIKE,
	  .help = "Fetch and enforce the MTA-STS policies (RFC 8461) of recipient domains. DANE takes precedence." },
	{ "queue.tls_exceptions", KEEL_SETTING_STRINGS, AT(queue_tls_exceptions), "", .flags = ALIKE,
	  .help = "Recipient domains to which neither DANE nor MTA-STS applies. A domain does not include its subdomains." },
	{ "queue.trust_anchor", KEEL_SETTING_STRING, AT(queue_trust_anchor), "/usr/share/dns/root.key", .restart = true,
	  .help = "File with the DS or DNSKEY records of the DNS root, for queue.dane." },
	{ "queue.dns", KEEL_SETTING_STRINGS, AT(queue_dns), "", .restart = true,
	  .help = "DNS servers, as ADDRESS or ADDRESS:PORT; empty = those in /etc/resolv.conf, which is read again when it changes." },
	{ "queue.port", KEEL_SETTING_NUMBER, AT(queue_port), "25", 1, 65535,
	  .help = "Destination port for delivery to MX hosts." },
	{ "queue.connections", KEEL_SETTING_NUMBER, AT(queue_connections), "100", 1, 10000,
	  .help = "Maximum number of concurrent outbound connections." },
	{ "queue.connections_per_domain", KEEL_SETTING_NUMBER, AT(queue_connections_per_domain), "4", 1, 10000, .flags = CLUSTER,
	  .help = "Maximum number of concurrent outbound connections per domain." },
	{ "queue.held_domains", KEEL_SETTING_STRING, AT(queue_held_domains), "", .flags = ALIKE,
	  .help = "Recipient domains whose mail stays in the queue; porcupinectl queue hold and queue retry change it." },
	{ "queue.timeout", KEEL_SETTING_SECONDS, AT(queue_timeout), "10m", 1, 3600, .flags = CLUSTER,
	  .help = "Upper bound on the wait for a remote server's reply; it caps the per-command timeouts of RFC 5321 (2 to 10 minutes)." },
	{ "queue.retry_first", KEEL_SETTING_SECONDS, AT(queue_retry_first), "5m", 1, 86400, .flags = CLUSTER,
	  .help = "Delay after the first failed delivery attempt; each further delay is 1.5 times as long." },
	{ "queue.retry_most", KEEL_SETTING_SECONDS, AT(queue_retry_most), "4h", 1, 604800, .flags = CLUSTER,
	  .help = "Maximum delay between delivery attempts." },
	{ "queue.warn_after", KEEL_SETTING_SECONDS, AT(queue_warn_after), "4h", 0, 31536000, .flags = ALIKE,
	  .help = "Time in the queue after which the sender gets one delay notification; 0 = never." },
	{ "queue.give_up_after", KEEL_SETTING_SECONDS, AT(queue_give_up_after), "5d", 1, 31536000, .flags = ALIKE,
	  .help = "Time in the queue after which an undelivered message bounces." },
	{ "queue.claim_timeout", KEEL_SETTING_SECONDS, AT(queue_claim_timeout), "10m", 1, 86400, .flags = ALIKE,
	  .help = "In a cluster, time after which a node sends a message that another node has begun to send without recording a result." },

	{ "milter.inbound", KEEL_SETTING_STRINGS, AT(milter_inbound), "",
	  .help = "Milters for mail from other servers, in order, as HOST:PORT or unix:PATH; at most 8." },
	{ "milter.submission", KEEL_SETTING_STRINGS, AT(milter_submission), "",
	  .help = "Milters for mail from users, local programs and smtp.relay_networks." },
	{ "milter.on_failure", KEEL_SETTING_CHOICE, AT(milter_on_failure), "defer", .choices = failure_actions, .flags = ALIKE,
	  .help = "Action when a milter is unreachable, times out or breaks the protocol: defer (reply 451) or accept (skip that milter)." },
	{ "milter.connect_timeout", KEEL_SETTING_SECONDS, AT(milter_connect_timeout), "5s", 1, 300, .flags = CLUSTER,
	  .help = "Timeout for connecting to a milter, and for looking up the client's name." },
	{ "milter.command_timeout", KEEL_SETTING_SECONDS, AT(milter_command_timeout), "30s", 1, 600, .flags = CLUSTER,
	  .help = "Timeout of a milter's reply to a command before the end of the message." },
	{ "milter.message_timeout", KEEL_SETTING_SECONDS, AT(milter_message_timeout), "2m", 1, 600, .flags = CLUSTER,
	  .help = "Time that one milter may take for one message." },
	{ "milter.rspamd_controller", KEEL_SETTING_STRING, AT(milter_rspamd_controller), "",
	  .help = "Address of rspamd's controller, as HOST:PORT or unix:PATH, which learns from messages that users move into or out of Junk." },
	{ "milter.rspamd_password_file", KEEL_SETTING_STRING, AT(milter_rspamd_password_file), "",
	  .help = "File whose first line is the password of rspamd's controller; empty = the controller has the node in secure_ip." },
	{ "undelete.period", KEEL_SETTING_SECONDS, AT(undelete_period), "0", 0, 3650 * 86400ull, .flags = CLUSTER,
	  .help = "Time for which porcupinectl undelete can restore expunged messages, deleted mailboxes and removed accounts; 0 = they are erased at once. A shorter time also applies to earlier deletions; a longer one or 0 does not." },
	{ "quota.default", KEEL_SETTING_SIZE, AT(quota), "1G", 0, 1ull << 50, .flags = ALIKE,
	  .help = "Quota of accounts that have none of their own, in bytes; 0 = no limit. Concurrent deliveries can exceed it. A postmaster account accepts mail until it is 4 MiB over its quota." },
	{ "quota.warn_percent", KEEL_SETTING_NUMBER, AT(quota_warn_percent), "0", 0, 100, .flags = ALIKE,
	  .help = "Percentage of its quota at which an account gets a warning by mail, once until its usage has fallen again; 0 = no warning." },
	{ "retention.trash", KEEL_SETTING_STRING, AT(retention_trash), "", .flags = ALIKE,
	  .help = "Time in Trash, or in a mailbox below it, after which a message is expunged, with the unit d, h or s, such as 30d; empty or 0 = never." },
	{ "retention.junk", KEEL_SETTING_STRING, AT(retention_junk), "", .flags = ALIKE,
	  .help = "Time in Junk after which a message is expunged, with the unit d, h or s, such as 30d; empty or 0 = never." },

	{ "cluster.listen", KEEL_SETTING_STRING, AT(cluster_listen), "", .restart = true,
	  .help = "Listen address for the other nodes, opened only by a member of a cluster; empty = the node cannot be a member." },
	{ "cluster.address", KEEL_SETTING_STRING, AT(cluster_address), "", .restart = true,
	  .help = "HOST:PORT at which the other nodes reach this one; empty = cluster.listen, with the host name in place of a wildcard." },
	{ "cluster.name", KEEL_SETTING_STRING, AT(cluster_name), "", .restart = true,
	  .help = "Name under which the node founds or joins a cluster; empty = the host name." },
	{ "cluster.timeout", KEEL_SETTING_SECONDS, AT(cluster_timeout), "10s", 1, 60, .restart = true,
	  .help = "Time that a request waits for a majority before the client gets a temporary failure." },
	{ "cluster.election_timeout", KEEL_SETTING_NUMBER, AT(cluster_election_timeout), "300", 60, 60000, .restart = true,
	  .help = "Silence of the leader, in milliseconds, after which the nodes elect another; must exceed a disk sync and a round trip." },
	{ "cluster.journal_size", KEEL_SETTING_SIZE, AT(cluster_journal_size), "256M", 1u << 20, 1ull << 36, .restart = true,
	  .help = "Bytes of changes kept for a node that is down; a node that is further behind copies the whole store." },
	{ "cluster.zone", KEEL_SETTING_STRING, AT(cluster_zone), "", .restart = true,
	  .help = "Rack or site of the node; the replicas of a shard avoid sharing one. Empty = a zone of its own." },
	{ "cluster.replicas", KEEL_SETTING_NUMBER, AT(cluster_replicas), "3", 1, 5, .restart = true, .flags = ALIKE | LIVE,
	  .help = "Nodes that hold each shard; if the files of the nodes differ, the greatest value applies." },
	{ "cluster.shards_per_node", KEEL_SETTING_NUMBER, AT(cluster_shards_per_node), "8", 0, 64, .restart = true, .flags = ALIKE | LIVE,
	  .help = "Shards to split into for each node, once there are more nodes than cluster.replicas; 0 = never split." },
	{ "cluster.spread", KEEL_SETTING_NUMBER, AT(cluster_spread), "4", 1, 16, .restart = true, .flags = CLUSTER | LIVE,
	  .help = "Shards among which the least loaded stores an account's new mail; 1 = always the account's own." },
	{ "cluster.replace_after", KEEL_SETTING_SECONDS, AT(cluster_replace_after), "10m", 1, 31536000, .restart = true, .flags = ALIKE | LIVE,
	  .help = "Silence of a node after which other nodes take over its replicas." },
	{ "cluster.copy_rate", KEEL_SETTING_SIZE, AT(cluster_copy_rate), "64M", 0, 1ull << 40, .restart = true, .flags = CLUSTER | LIVE,
	  .help = "Bytes a second at which the node sends copies of shards, and at which it receives them; 0 = unlimited." },

	{ "auth.default_domain", KEEL_SETTING_STRING, AT(default_domain), "", .flags = ALIKE,
	  .help = "Domain of login names that have none; empty = hostname." },
	{ "auth.yescrypt_cost", KEEL_SETTING_NUMBER, AT(auth_cost), "0", 0, PASSWORD_COST_MOST, .flags = CLUSTER,
	  .help = "Cost factor of new yescrypt password hashes, 1 to 11; 0 = the libxcrypt default." },
	{ "auth.cache_entries", KEEL_SETTING_NUMBER, AT(cache_entries), "65536", 0, 16777216, .restart = true,
	  .help = "Capacity of the cache of verified logins; 0 = no cache." },
	{ "auth.cache_seconds", KEEL_SETTING_SECONDS, AT(cache_seconds), "10m", 0, 86400, .flags = CLUSTER,
	  .help = "Lifetime of an entry in the login cache." },

	{ "oauth.issuer", KEEL_SETTING_STRING, AT(oauth.issuer), "", .flags = ALIKE,
	  .help = "HTTPS URL of the OpenID provider whose access tokens log users in, exactly as in their claim iss; empty = OAUTHBEARER and XOAUTH2 are not offered." },
	{ "oauth.audience", KEEL_SETTING_STRING, AT(oauth.audience), "", .flags = ALIKE, .help = "Audience that a token must name; while it is empty, logins with a token fail temporarily." },
	{ "oauth.scope", KEEL_SETTING_STRING, AT(oauth.scope), "", .flags = ALIKE, .help = "Scope that a token must have; empty = any." },
	{ "oauth.username_claim", KEEL_SETTING_STRING, AT(oauth.username_claim), "email", .flags = ALIKE,
	  .help = "Claim that holds the account's address, or a name in auth.default_domain. Users must not be able to change it." },
	{ "oauth.validation", KEEL_SETTING_CHOICE, AT(oauth.validation), "signature", .choices = validations, .flags = ALIKE,
	  .help = "Validation of tokens: signature (with the provider's published keys) or introspection (a request to the provider for each login)." },
	{ "oauth.client_id", KEEL_SETTING_STRING, AT(oauth.client_id), "", .flags = ALIKE, .help = "Client with which the node authenticates for introspection." },
	{ "oauth.client_secret", KEEL_SETTING_STRING, AT(oauth.client_secret), "", .flags = CLUSTER | NODE_SETTING_SECRET, .help = "Secret of oauth.client_id." },
	{ "oauth.ca_file", KEEL_SETTING_STRING, AT(oauth.ca_file), "", .flags = CLUSTER,
	  .help = "PEM file, on each node, with the authorities of the provider's certificate; empty = those of the system." },
	{ "oauth.key_lifetime", KEEL_SETTING_SECONDS, AT(oauth.key_lifetime), "10m", 1, 86400, .flags = CLUSTER,
	  .help = "Age at which the provider's keys are downloaded again. While that fails, they serve for another day." },
	{ "oauth.timeout", KEEL_SETTING_SECONDS, AT(oauth.timeout), "10s", 1, 60, .flags = CLUSTER,
	  .help = "Time that a login waits for the provider before the client gets a temporary failure." },

	{ "autoconfig.listen", KEEL_SETTING_STRING, AT(autoconfig_listen), "", .restart = true,
	  .help = "HTTP listen address for Thunderbird's autoconfiguration file, which clients request on port 80; empty = disabled." },
	{ "autoconfig.host", KEEL_SETTING_STRING, AT(autoconfig_host), "", .flags = CLUSTER,
	  .help = "Host name to which mail clients connect, in the autoconfiguration file and porcupinectl domain dns; empty = the hostname of each node." },
	{ "dashboard.listen", KEEL_SETTING_STRING, AT(dashboard_listen), "", .restart = true,
	  .help = "HTTPS listen address of the dashboard, which uses tls.certificate; empty = disabled." },
	{ "dashboard.password_file", KEEL_SETTING_STRING, AT(dashboard_password_file), "/var/lib/porcupine/dashboard-password",
	  .help = "File with the hash of the dashboard's password, which porcupinectl dashboard password writes; a password of the cluster overrides it." },
	{ "unsubscribe.listen", KEEL_SETTING_STRING, AT(unsubscribe_listen), "", .restart = true,
	  .help = "Listen address for one-click unsubscription from mailing lists; empty = disabled." },
	{ "unsubscribe.tls", KEEL_SETTING_BOOL, AT(unsubscribe_tls), "true", .restart = true,
	  .help = "Serve unsubscribe.listen by HTTPS with tls.certificate; false = by HTTP, for a proxy that ends TLS." },
	{ "unsubscribe.url", KEEL_SETTING_STRING, AT(unsubscribe_url), "", .flags = ALIKE,
	  .help = "Public https URL that leads to unsubscribe.listen on any node, for the List-Unsubscribe field of posts; empty = only a mailto link." },
	{ "trace.path", KEEL_SETTING_STRING, AT(trace_path), "", .restart = true,
	  .help = "Directory of the mail events that porcupinectl trace searches; created if missing; empty = events are only logged." },
	{ "trace.size", KEEL_SETTING_SIZE, AT(trace_size), "512M", 1u << 16, 1ull << 36, .restart = true,
	  .help = "Disk space of trace.path, half of it for refusals; the oldest events are removed." },
	{ "trace.expunges", KEEL_SETTING_BOOL, AT(trace_expunges), "false", .flags = CLUSTER,
	  .help = "Trace and log the messages that users expunge or move; their headers are read for this." },
	{ "metrics.listen", KEEL_SETTING_STRING, AT(metrics_listen), "127.0.0.1:9725", .restart = true,
	  .help = "HTTP listen address for /metrics (Prometheus) and /health; empty = disabled." },
	{ "control.path", KEEL_SETTING_STRING, AT(control_path), "/run/porcupine/control", .restart = true,
	  .help = "Path of the control socket for porcupinectl; empty = disabled." },
	{ "control.group", KEEL_SETTING_STRING, AT(control_group), "", .restart = true,
	  .help = "Group that may use the control socket in addition to root and the daemon's user, which must be a member (systemd: SupplementaryGroups=); empty = none." },
};
/* clang-format on */

const struct keel_settings node_settings_table = { rows, KEEL_COUNT(rows), sizeof(struct node_settings) };

static int check_endpoints(const char *name, char *const *list, struct keel_buffer *error)
{
	struct keel_endpoint endpoint;

	for (size_t i = 0; list && list[i]; i++)
		if (keel_endpoint_parse(list[i], &endpoint)) {
			keel_buffer_printf(error, "%s: \"%s\" is not ADDRESS:PORT, [IPV6]:PORT, *:PORT or unix:PATH",
					   name, list[i]);
			return -EINVAL;
		}
	return 0;
}

static int sendmail_check(char *const *list, struct keel_buffer *error)
{
	for (size_t i = 0; list && list[i]; i++)
		if (strncmp(list[i], "unix:", 5) != 0) {
			keel_buffer_printf(error, "sendmail.listen: \"%s\" is not unix:PATH; see smtp.relay_networks",
					   list[i]);
			return -EINVAL;
		}
	return check_endpoints("sendmail.listen", list, error);
}

static int check_mailboxes(char *const *list, struct keel_buffer *error)
{
	struct store_mailbox_names limits;

	for (size_t i = 0; list && list[i]; i++) {
		const char *why = NULL;

		if (i == KEEL_COUNT(limits.name))
			why = "exceeds the limit of 16 names";
		else if (strlen(list[i]) >= sizeof(*limits.name))
			why = "is longer than 255 bytes";
		else if (!strcasecmp(list[i], "INBOX"))
			why = "always exists; leave it out";
		else if (!imap_name_is_canonical(list[i]))
			why = "is not a mailbox name: write UTF-8, with / between levels";
		for (size_t k = 0; k < i && !why; k++)
			why = strcmp(list[k], list[i]) ? NULL : "is listed twice";
		if (why) {
			keel_buffer_printf(error, "imap.default_mailboxes: \"%s\" %s", list[i], why);
			return -EINVAL;
		}
	}
	return 0;
}

static bool needs_tls(const char *name, char *const *list, struct keel_buffer *error)
{
	if (!list || !list[0])
		return false;
	keel_buffer_printf(error, "%s: needs tls.certificate and tls.key (or set %s = [])", name, name);
	return true;
}

static bool text_is_word(const char *text)
{
	while (*text > ' ' && *text <= '~')
		text++;
	return !*text;
}

static int check_cluster(const struct node_settings *s, struct keel_buffer *error)
{
	char *const listen[] = { s->cluster_listen, NULL };
	const char *port = strrchr(s->cluster_listen, ':'), *colon = strrchr(s->cluster_address, ':');
	const char *why = NULL;

	if (*s->cluster_listen && check_endpoints("cluster.listen", listen, error))
		return -EINVAL;
	if (port && (!strncmp(s->cluster_listen, "unix:", 5) || !strtoul(port + 1, NULL, 10)))
		why = "cluster.listen: needs a fixed TCP port";
	else if (*s->cluster_address && (!colon || colon == s->cluster_address || !strtoul(colon + 1, NULL, 10) ||
					 strlen(s->cluster_address) > 259))
		why = "cluster.address: not HOST:PORT";
	else if (strlen(s->cluster_name) > 253)
		why = "cluster.name: longer than 253 bytes";
	else if (strlen(s->cluster_zone) > 63 || !text_is_word(s->cluster_zone))
		why = "cluster.zone: must have at most 63 ASCII characters, and no space";
	else if (s->cluster_copy_rate && s->cluster_copy_rate < 256u << 10)
		why = "cluster.copy_rate: must be 0 or at least 256k";
	if (why)
		keel_buffer_puts(error, why);
	return why ? -EINVAL : 0;
}

static int domain_check(const char *name, const char *text, struct keel_buffer *error)
{
	char domain[256];

	if (!*text || !address_domain(text, domain))
		return 0;
	keel_buffer_printf(error, "%s: \"%s\" is not a domain name", name, text);
	return -EINVAL;
}

static int clients_check(const struct node_settings *s, struct keel_buffer *error)
{
	char *const autoconfig[] = { s->autoconfig_listen, NULL };

	return keel_networks_check(s->trusted_networks, "limits.trusted_networks", error) ||
	       keel_networks_check_nat64(s->nat64_prefixes, "limits.nat64_prefixes", error) ||
	       keel_networks_check(s->proxy_networks, "proxy.networks", error) ||
	       domain_check("auth.default_domain", s->default_domain, error) ||
	       domain_check("autoconfig.host", s->autoconfig_host, error) ||
	       (*s->autoconfig_listen && check_endpoints("autoconfig.listen", autoconfig, error));
}

static int dashboard_check(const struct node_settings *s, struct keel_buffer *error)
{
	char *const listen[] = { s->dashboard_listen, NULL };
	const char *why = NULL;

	if (!*s->dashboard_listen)
		return 0;
	if (!strncmp(s->dashboard_listen, "unix:", 5))
		why = "dashboard.listen: HTTPS is not served on a local socket";
	else if (!*s->tls_certificate)
		why = "dashboard.listen: needs tls.certificate and tls.key (or set dashboard.listen = \"\")";
	else if (!*s->dashboard_password_file)
		why = "dashboard.password_file: must not be empty";
	if (why)
		keel_buffer_puts(error, why);
	return why ? -EINVAL : check_endpoints("dashboard.listen", listen, error);
}

static int milters_check(const struct node_settings *s, struct keel_buffer *error)
{
	char *const controller[] = { s->milter_rspamd_controller, NULL };
	struct milters milters;

	if (**controller && milters_parse(controller, &milters, "milter.rspamd_controller", error))
		return 1;
	return milters_parse(s->milter_inbound, &milters, "milter.inbound", error) ||
	       milters_parse(s->milter_submission, &milters, "milter.submission", error);
}

static int unsubscribe_check(const struct node_settings *s, struct keel_buffer *error)
{
	char *const listen[] = { s->unsubscribe_listen, NULL };
	const char *url = s->unsubscribe_url, *why = NULL;

	if (*url && (strncasecmp(url, "https://", 8) != 0 || strchr("/:", url[8]) || strlen(url) > NODE_URL_MAX ||
		     !text_is_word(url) || strpbrk(url, "<>\"?#")))
		why = "unsubscribe.url: must be https://HOST[:PORT][/PATH], in at most 200 ASCII characters";
	else if (!strncmp(s->unsubscribe_listen, "unix:", 5))
		why = "unsubscribe.listen: HTTP is not served on a local socket";
	else if (*s->unsubscribe_listen && s->unsubscribe_tls && !*s->tls_certificate)
		why = "unsubscribe.listen: needs tls.certificate and tls.key (or set unsubscribe.listen = \"\")";
	if (why)
		keel_buffer_puts(error, why);
	return why ? -EINVAL : *s->unsubscribe_listen ? check_endpoints("unsubscribe.listen", listen, error) : 0;
}

bool node_settings_uid(const char *user, uid_t *uid)
{
	struct passwd entry, *found = NULL;
	char texts[4096];
	uint64_t number;

	if (!keel_number_parse(user, KEEL_DECIMAL, UINT32_MAX - 1, &number)) {
		*uid = (uid_t)number;
		return true;
	}
	if (getpwnam_r(user, &entry, texts, sizeof(texts), &found) || !found)
		return false;
	*uid = entry.pw_uid;
	return true;
}

static int users_check(char *const *list, struct keel_buffer *error)
{
	uid_t uid;

	for (size_t i = 0; list && list[i]; i++)
		if (!node_settings_uid(list[i], &uid)) {
			keel_buffer_printf(error, "dkim.trusted_users: no such user: %s", list[i]);
			return -EINVAL;
		}
	return 0;
}

int node_settings_validate(const void *settings, struct keel_buffer *error)
{
	const struct node_settings *s = settings;
	char *const metrics[] = { s->metrics_listen, NULL };
	char canonical[ADDRESS_MAX];

	if (check_endpoints("smtp.listen", s->smtp_listen, error) ||
	    check_endpoints("lmtp.listen", s->lmtp_listen, error) ||
	    check_endpoints("submission.listen", s->submission_listen, error) ||
	    check_endpoints("submissions.listen", s->submissions_listen, error) ||
	    check_endpoints("pop3.listen", s->pop3_listen, error) ||
	    check_endpoints("pop3s.listen", s->pop3s_listen, error) ||
	    check_endpoints("imap.listen", s->imap_listen, error) ||
	    check_endpoints("imaps.listen", s->imaps_listen, error) ||
	    check_endpoints("managesieve.listen", s->managesieve_listen, error) ||
	    (*s->metrics_listen && check_endpoints("metrics.listen", metrics, error)))
		return -EINVAL;
	if (!strncmp(s->metrics_listen, "unix:", 5)) {
		keel_buffer_puts(error, "metrics.listen: HTTP is not served on a local socket");
		return -EINVAL;
	}
	if (*s->hostname && strlen(s->hostname) > 253) {
		keel_buffer_puts(error, "hostname: longer than 253 bytes");
		return -EINVAL;
	}
	for (const char *at = s->hostname; *at; at++)
		if (*at <= ' ' || *at > '~') {
			keel_buffer_puts(error,
					 "hostname: only printable ASCII (write an IDN as its A-label, xn--...)");
			return -EINVAL;
		}
	if (*s->sieve_site_account && address_parse(s->sieve_site_account, false, canonical)) {
		keel_buffer_printf(error, "sieve.site_account: \"%s\" is not an address", s->sieve_site_account);
		return -EINVAL;
	}
	if (*s->postmaster && address_parse(s->postmaster, false, canonical)) {
		keel_buffer_printf(error, "postmaster: \"%s\" is not an address", s->postmaster);
		return -EINVAL;
	}
	if (keel_networks_check(s->relay_networks, "smtp.relay_networks", error) ||
	    keel_networks_check(s->dkim_networks, "dkim.trusted_networks", error) ||
	    users_check(s->dkim_users, error) || sendmail_check(s->sendmail_listen, error))
		return -EINVAL;
	if (*s->origin && address_domain(s->origin, canonical)) {
		keel_buffer_printf(error, "smtp.origin: \"%s\" is not a domain", s->origin);
		return -EINVAL;
	}
	if (check_mailboxes(s->imap_default_mailboxes, error) || milters_check(s, error))
		return -EINVAL;
	if (retention_settings_check(s, error))
		return -EINVAL;
	if (!*s->store_path) {
		keel_buffer_puts(error, "store.path: must not be empty");
		return -EINVAL;
	}
	if (!*s->tls_certificate != !*s->tls_key) {
		keel_buffer_puts(error, "tls.certificate, tls.key: set both or neither");
		return -EINVAL;
	}
	if (clients_check(s, error) || check_cluster(s, error) || queue_settings_check(s, error) ||
	    dashboard_check(s, error) || unsubscribe_check(s, error) || oauth_settings_check(&s->oauth, error))
		return -EINVAL;
	if (!*s->smarthost_user != !*s->smarthost_password_file) {
		keel_buffer_puts(error, "queue.smarthost_user, queue.smarthost_password_file: set both or neither");
		return -EINVAL;
	}
	if (*s->tls_certificate)
		return 0;
	return needs_tls("pop3s.listen", s->pop3s_listen, error) || needs_tls("imaps.listen", s->imaps_listen, error) ||
			       needs_tls("submissions.listen", s->submissions_listen, error)
		       ? -EINVAL
		       : 0;
}
