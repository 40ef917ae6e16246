// SPDX-License-Identifier: GPL-2.0-or-later
/* The results of the commands that the API serves. tests/interop/api.test compares real answers with them. */
#include "porcupined/front/web/api/schema.h"

/* clang-format off */
const struct schema_row schema_types[] = {
	{ "Role", "(read-only|help-desk|domain-administrator|administrator)" },
	{ "ListRole", "(member|owner|moderator|poster)" },
	{ "Post", "(members|anyone|moderators|nobody)" },
	{ "Subscribe", "(moderated|anyone|nobody)" },
	{ "From", "(list|author)" },
	{ "Tls", "(opportunistic|required|verified)" },
	{ "Family", "(ipv4|ipv6)" },
	{ "Level", "(error|warning|notice|info|debug)" },
	{ "Account",
	  "{address id bucket:int quota:int messages:int octets:int created:int login:bool suspended:bool "
	  "own_sending_limit:bool directory:bool name?:text~}" },
	{ "Reference", "{kind holder address last?:bool restored?:bool}" },
	{ "Route", "{kept:bool redirected:[text] forwarded:[text] script:text~ script_redirects:[text]}" },
	{ "Share", "{owner user group:bool mailbox:text~ rights read_only:bool send_as:bool}" },
	{ "Group", "{address directory:bool size:int senders:[text]}" },
	{ "List",
	  "{address created:int description post:Post subscribe:Subscribe from:From rate:int members:int "
	  "suspended:int held:int owners:[text] moderators:[text] posters:[text]}" },
	{ "Token",
	  "{name role:Role domains:[text] created:int created_by:text~ expires?:int expired?:bool "
	  "last_used?:int}" },
	{ "Holder", "{address role:Role domains:[text]}" },
	{ "Record", "{name type value optional?:bool purpose?}" },
	{ "Entry",
	  "{entry:int from to size:int arrived:int held:bool warned:bool account? suspended?:bool job? "
	  "under_way?:bool node? tries?:int next_try?:int last_answer?}" },
	{ "Aliases", "{added:int replaced:int unchanged:int forwards:int notes:[text]}" },
	{ "Applied", "{restart:[text] unconfirmed:[text] failed:[text] note?}" },
	{ "Scrub", "{last_pass:int~ repaired:int unrepaired:int lost:int}" },
	{ "Upgrade", "{state:(finished|mixed|unfinished) summary formats waiting:[{feature release}]}" },
	{ "Recommendation", "{name value recommended source:(defaults|file|cluster) nodes:[text]}" },
	{ "Node",
	  "{name host id:int address zone up:bool self?:bool role state version:int release applied:int lag:int"
	  " full:bool replicas:int leaders:int bytes:int free_bytes:int busy:num delay_seconds:num rate:int "
	  "disk:(ok|slow|stalled) disk_delay_seconds:num unreachable:text~ out_of_service?:bool stuck:bool "
	  "scrub?:Scrub~}" },
	{ "Shard",
	  "{id:int first:int last:int leader:text~ state:(healthy|degraded|unavailable) bytes:int rate:int "
	  "replicas:[{node state:(joining|ready|leaving) up:bool applied:int}]}" },
	{ "Problem", "{kind subject severity:(warning|critical) title text remedy since:int}" },
	{ "Certificates",
	  "{enabled:bool authority? names?:[text] skip?:[text] rsa:bool ordering:bool passed:bool "
	  "problems:[text] omitted:int certificates:[{name state not_after?:int rsa_not_after?:int issuer? "
	  "node? error? next_order?:int expires_soon?:bool}]}" },
	{ "Change", "{action address:text~ why:text~ error?}" },
	{ "Reports",
	  "{reports:int passed:int failed:int forwarded:int policy omitted:int advice:{state text} "
	  "reporters:[{name reports:int passed:int failed:int latest:int}]}" },
	{ "Message", "{mailbox uid:int arrival:int sender cause}" },
	{ "Warning", "{text setting?:text~ nodes?:[text]}" },
	{ NULL },
};

const struct schema_row schema_results[] = {
	{ "status",
	  "version hostname pid:int uptime:int sessions:int received:int retrieved:int loops:int ports:<int> "
	  "store:{uuid node:int next_lsn:int synced_lsn:int indexed_lsn:int segments:int octets:int "
	  "live_octets:int quarantined:int accounts:int messages:int open_octets_read:int missing_segments:int "
	  "state:(good|full|read-only) scrub:Scrub replicas?:int} milter_failures:[text] "
	  "processes:[{name pid:int confinement:[text] restarts:int idle?:bool}] "
	  "certificate_problems:[text] undelete_warnings:[text] resolver_problems:[text]" },
	{ "problems", "problems:[Problem] pending:[Problem] checked:int" },
	{ "jobs",
	  "jobs:[{name summary state:(off|idle|waiting|running|stuck) failing:bool runs:int failures:int "
	  "last_run:int~ last_duration_ms:int~ last_success:int~ next_in_ms:int~ progress:{done:int total:int~ "
	  "unit}~ error:text~}]" },
	{ "metrics", "text" },
	{ "log_level", "level:Level" },
	{ "reload", "restart?" },
	{ "stop cluster.init cluster.join cluster.drain cluster.tokens.revoke", "" },
	{ "history", "changes:[{time:int verb object by client arguments:<any>}] period:int next?" },
	{ "trace",
	  "events:[{time:num event node id? protocol? client? sender? recipient? mailbox? message_id? reason? "
	  "account? header_from?}] more:bool missing:[{node why}]" },
	{ "user.add", "address id bucket:int references?:[Reference]" },
	{ "user.import_csv", "users:int skipped:int named:int dry_run:bool notes:[text]" },
	{ "user.list", "users?:[Account] removed_users?:[{address messages:int octets:int removed:int}] next?" },
	{ "user.search", "users:[{+Account alias?}] aliases:[{address targets:int}] next?" },
	{ "user.show",
	  "+Account effective_quota:int master:bool left?:bool addresses?:[text] groups?:[text] "
	  "lists?:[{address role:ListRole}] references?:[Reference] shares?:[Share] received?:[Share] "
	  "role?:{role:Role domains:[text]}~ route?:Route" },
	{ "user.remove", "address messages:int references?:[Reference] kept_until?:int earlier_account_removed?:int" },
	{ "user.leave", "address state references?:[Reference] shares:[Share]" },
	{ "user.rename", "address old_address" },
	{ "user.passwd role.remove alias.remove list.create list.set", "address references?:[Reference]" },
	{ "user.reset", "address expires:int url" },
	{ "user.name.set user.app_password.remove", "address name" },
	{ "user.app_password.add", "address name password" },
	{ "user.app_password.list", "address passwords:[{name created:int last_used:int~}]" },
	{ "user.vacation.show user.vacation.set", "address enabled:bool state subject text start end" },
	{ "user.forward.show user.forward.set", "address targets:[text] keep:bool route?:Route" },
	{ "user.login.list", "address logins:[{time:int protocol client method}]" },
	{ "user.client.show", "address username servers:[{protocol host port:int security}] profile?" },
	{ "user.totp.show user.totp.remove", "address enabled:bool" },
	{ "user.master.add user.master.remove", "address master:bool" },
	{ "user.master.list", "masters:[text]" },
	{ "user.suspend user.resume", "address state entries:int" },
	{ "user.limit", "address per_hour:int~ per_day:int~" },
	{ "user.grant user.revoke", "address from:[text]" },
	{ "quota.set", "address quota:int" },
	{ "undelete",
	  "address dry_run:bool account:bool messages:int bytes:int skipped:int erased:int over_quota:bool "
	  "period:int mailboxes:[{name messages:int created:bool}] account_messages?:int account_removed?:int "
	  "login?:bool master?:bool role?:Role domains?:[text] shared_by?:[text] "
	  "earlier_account_removed?:int references?:[Reference]" },
	{ "undelete.list", "messages:[{id mailbox from subject date:int deleted:int size:int}] next?" },
	{ "domain.add", "domain" },
	{ "domain.list", "domains:[text] next?" },
	{ "domain.remove", "domain users:int lists:int aliases:int messages:int references?:[Reference]" },
	{ "domain.limit",
	  "domain accounts_used:int storage_used:int accounts:int storage:int per_hour:int per_day:int "
	  "restart?:[text] unconfirmed?:[text] failed?:[text]" },
	{ "domain.dkim",
	  "domain changed:bool keys:[{selector algorithm bits:int state since:int until?:int dns name text "
	  "value}]" },
	{ "domain.dns", "domain records:[Record] notes:[text] report_account? report_account_missing?:bool" },
	{ "domain.check",
	  "domain passed:bool errors:int warnings:int unknown:int findings:[{check name "
	  "result:(ok|warning|error|unknown) message records:[Record] unanswered?}]" },
	{ "domain.reports",
	  "domain days:int account problem? messages:int duplicates:int broken:int broken_messages:[Message] "
	  "ignored:int ignored_messages:[Message] dmarc:{+Reports sources:[{address from passed:int failed:int "
	  "forwarded:int dkim:int spf:int stopped:int dkim_domains:[text] spf_domains:[text]}]} tls:{+Reports "
	  "failures:[{result host detail failed:int}]}" },
	{ "alias.add", "+Aliases address references?:[Reference]" },
	{ "alias.import", "+Aliases" },
	{ "alias.list", "aliases:[{address targets:[text] directory:bool}] next?" },
	{ "group.add group.set group.members.add group.members.remove", "+Group changed:int references?:[Reference]" },
	{ "group.show", "+Group members:[text] next?:int" },
	{ "group.list", "groups:[Group]" },
	{ "group.remove", "address references?:[Reference]" },
	{ "share.add", "shares:[Share]" },
	{ "share.list", "shares:[Share] received:[Share]" },
	{ "share.remove", "owner user removed:int remaining:[Share]" },
	{ "list.show", "+List" },
	{ "list.list", "lists:[List] next?" },
	{ "list.remove", "address members:int" },
	{ "list.members.add list.members.import", "added:int resumed:int unchanged:int" },
	{ "list.members.remove", "removed:int" },
	{ "list.members.list", "members:[{address since:int bounce_days:int suspended:bool}] next?" },
	{ "list.held.list", "held:[{id date:int size:int reason from subject text? content?}]" },
	{ "list.approve", "approved:int" },
	{ "list.reject", "rejected:int" },
	{ "sieve.put sieve.activate sieve.deactivate sieve.remove", "address name warning?" },
	{ "sieve.get", "address name script" },
	{ "sieve.list", "address scripts:[{name size:int active:bool}]" },
	{ "queue.list", "entries:[Entry] total:int next?:[int] unreadable_queues?:int" },
	{ "queue.show", "+Entry header" },
	{ "queue.destinations",
	  "destinations:[{domain entries:int held:int bytes:int oldest:int last_answer}] total:int "
	  "unreadable_queues?:int" },
	{ "queue.hold queue.retry queue.remove", "entries:int claimed?:int suspended?:int note?" },
	{ "role.set", "+Holder" },
	{ "role.list", "roles:[Holder]" },
	{ "api_token.add", "+Token token" },
	{ "api_token.list", "tokens:[Token]" },
	{ "api_token.remove", "name" },
	{ "secrets.rotate", "lists:int" },
	{ "scrub",
	  "segments:int records:int octets:int bad_records:int missing:int index_errors:int "
	  "missing_segments:int findings:[text] repaired:int unrepaired:int lost:int notes?:[text] "
	  "replicas?:int compared?:int diverged?:int repairs?:int leaked?:int dangling?:int" },
	{ "compact", "freed:int" },
	{ "accept_loss", "segments:int restart:bool" },
	{ "cluster.status",
	  "name state:(single|healthy|degraded|unavailable|failed|removed) healthy:bool survives:int summary "
	  "leader:text~ balanced:bool nodes:[Node] shard_count:int shards:[Shard] repairs:[{shard:int node "
	  "copied_bytes:int total_bytes:int}] scrub:Scrub upgrade:Upgrade stuck_handovers:[{node recipient "
	  "shard:int bytes:int age_seconds:int count:int cause}]" },
	{ "cluster.token", "token id expires:int address" },
	{ "cluster.tokens.list", "tokens:[{id expires:int node:text~}]" },
	{ "cluster.remove", "name rotate:[{secret command:text~}]" },
	{ "cluster.ca.rotate", "key_sha256" },
	{ "cluster.recover",
	  "recovery?:{done:bool shard_count:int root:text~ removed:[text] kept:[text] shards:[{id:int first:int"
	  " last:int outcome node:text~ holders:[text] accounts:[text]~}]}" },
	{ "cluster.reconnect", "peers:[{address node:text~ error:text~}]" },
	{ "cluster.set cluster.unset", "name value:text~ +Applied" },
	{ "cluster.settings", "settings:[{name value:text~ stored:text~ source}]" },
	{ "upgrade.status upgrade.finish", "+Upgrade nodes:[{name release up:bool}]" },
	{ "upgrade.defaults", "level dry_run:bool changes:[Recommendation] overrides:[Recommendation] not_compared:[text] +Applied" },
	{ "route.add route.remove", "domain sender:bool +Applied" },
	{ "route.list",
	  "routes:[{domain sender:bool hop:text~ tls:text~ implicit_tls:bool user:text~ family:text~ "
	  "sources:[text] unknown_users:bool}]" },
	{ "dashboard.password", "password note? restart?:[text] unconfirmed?:[text] failed?:[text]" },
	{ "directory.check",
	  "passed:bool error? servers?:[{url ok:bool error?}] users?:int groups?:int changed?:int skipped?:int "
	  "skips?:[Change] login?:{name dn? address? account? why?}" },
	{ "directory.sync",
	  "passed:bool error? dry_run:bool server users:int groups:int changed:int skipped:int failed:int "
	  "counts:<int> changes:[Change] inherited?:[Reference]" },
	{ "acme.enable acme.renew acme.disable certificate.list", "+Certificates" },
	{ NULL },
};
/* clang-format on */
