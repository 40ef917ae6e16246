# SPDX-License-Identifier: GPL-2.0-or-later
"""The rights that guide/api.md promises, for every command."""
ROLES = READER, DESK, TENANT, ROOT = "read-only", "help-desk", "domain-administrator", "administrator"
LOCAL = {"user.import", "sieve.import", "backup", "restore", "restore.accounts", "export", "import", "api_token.verify",
	 "site.show", "user.reset.use",
	 "domain.states"}
ANY = None  # the result depends on the topology, or on objects that the test lacks
DISRUPTIVE = object()  # is authorized, but not run
USER, LIST, DOMAIN = {"address": "a@DOMAIN"}, {"address": "list@DOMAIN"}, {"domain": "DOMAIN"}
NO_LOGIN, STRONG = {"no_login": True}, "top-secret walnut"
GROUP = {"address": "group@DOMAIN"}
NAMED = USER | {"name": "main"}
MEMBERS = LIST | {"addresses": ["member@elsewhere.test"]}

# In an order in which they succeed: command, least role, arguments, and the status unless it is 200. A command without
# DOMAIN in its arguments concerns the whole site.
ROUTES = [
	("user.add", TENANT, USER | NO_LOGIN),
	("user.passwd", DESK, USER | {"password": STRONG}),
	("user.name.set", DESK, NAMED),
	("user.reset", DESK, USER, ANY),
	("undelete.list", DESK, USER),
	("user.import_csv", TENANT, {"text": "Address\nimported@DOMAIN"}),
	("user.search", READER, DOMAIN),
	("history", READER, USER),
	("history", READER, DOMAIN),
	("quota.set", TENANT, USER | {"quota": 1000000}),
	("user.limit", ROOT, USER | {"per_hour": 10}),
	("user.grant", TENANT, USER | {"from": ["@DOMAIN"]}),
	("user.revoke", TENANT, USER | {"from": ["@DOMAIN"]}),
	("user.app_password.add", DESK, NAMED),
	("user.senders.list", DESK, USER),
	("user.senders.remove", DESK, NAMED, 404),
	("user.app_password.remove", DESK, NAMED),
	("user.totp.remove", DESK, USER, ANY),
	("user.vacation.set", DESK, USER | {"enabled": True, "text": "away"}),
	("user.forward.set", TENANT, USER | {"targets": ["a@elsewhere.test"]}),
	*((route, DESK, USER) for route in ("user.suspend", "user.resume", "undelete")),
	("role.set", ROOT, USER | {"role": READER}),
	*((route, ROOT, USER) for route in ("role.remove", "user.master.add", "user.master.remove")),
	("sieve.put", TENANT, NAMED | {"script": "keep;"}),
	("sieve.activate", DESK, NAMED),
	("sieve.get", DESK, USER),
	("sieve.deactivate", DESK, USER),
	("sieve.remove", TENANT, NAMED),
	*((route, TENANT, USER | {"user": "postmaster@DOMAIN"}) for route in ("share.add", "share.remove")),
	*((route, READER, USER) for route in (
		"user.show", "user.limit", "user.grant", "user.app_password.list", "user.totp.show", "user.vacation.show",
		"user.forward.show", "user.login.list", "user.client.show", "sieve.list", "share.list")),
	("trace", READER, {"key": "@DOMAIN"}),
	("alias.add", TENANT, {"address": "alias@DOMAIN", "targets": ["a@DOMAIN"]}),
	("alias.remove", TENANT, {"address": "alias@DOMAIN"}),
	("alias.import", ROOT, {"aliases": []}, ANY),
	("group.add", TENANT, GROUP),
	*((f"group.members.{action}", TENANT, GROUP | {"members": ["a@DOMAIN"]}) for action in ("add", "remove")),
	("group.set", TENANT, GROUP | {"senders": ["site"]}),
	("group.show", READER, GROUP),
	("group.list", READER, DOMAIN),
	("group.remove", TENANT, GROUP),
	("domain.limit", ROOT, DOMAIN | {"accounts": 0}),
	("domain.limit", READER, DOMAIN),
	("list.create", TENANT, LIST),
	("list.set", TENANT, LIST | {"post": "anyone"}),
	*((f"list.members.{action}", TENANT, MEMBERS) for action in ("add", "import", "remove")),
	*((route, READER, LIST) for route in ("list.show", "list.members.list")),
	("list.held.list", DESK, LIST),
	*((route, DESK, LIST | {"ids": ["1"]}, ANY) for route in ("list.approve", "list.reject")),
	("list.remove", TENANT, LIST),
	("user.leave", TENANT, USER),
	("user.rename", TENANT, USER | {"new_address": "renamed@DOMAIN"}),
	("user.remove", TENANT, {"address": "renamed@DOMAIN"}),
	*((route, READER, DOMAIN) for route in ("user.list", "alias.list", "list.list", "domain.dns", "domain.check")),
	("domain.reports", READER, DOMAIN),
	("domain.list", READER, {"domains": ["DOMAIN"]}),
	("domain.dkim", READER, DOMAIN | {"status": True}),
	("domain.dkim", TENANT, DOMAIN | {"force": True}),
	*((route, ROOT, {"domain": "new.DOMAIN"}) for route in ("domain.add", "domain.remove")),
	*((route, READER, {}) for route in (
		"status", "metrics", "log_level", "cluster.status", "cluster.settings", "route.list", "queue.list",
		"user.master.list", "certificate.list", "jobs", "problems", "upgrade.status")),
	("queue.destinations", READER, {}),
	("queue.show", DESK, {"entry": 1}, 404),
	("directory.check", DESK, {}, ANY),
	*((f"queue.{action}", ROOT, {"all": True}) for action in ("hold", "retry", "remove")),
	*((route, ROOT, {"name": "temporary"}) for route in ("api_token.add", "api_token.remove")),
	("route.add", ROOT, {"domain": "routed.test", "hop": "127.0.0.1:1"}),
	("route.remove", ROOT, {"domain": "routed.test"}),
	("cluster.set", ROOT, {"name": "quota.default", "value": "1G"}),
	("cluster.unset", ROOT, {"name": "quota.default"}),
	("log_level", ROOT, {"level": "info"}),
	*((route, ROOT, {}) for route in ("reload", "scrub", "compact", "dashboard.password", "role.list", "api_token.list")),
	("upgrade.finish", ROOT, {}),
	("upgrade.defaults", ROOT, {"dry_run": True}),
	("secrets.rotate", ROOT, {}),
	*((route, ROOT, {}, ANY) for route in (
		"cluster.token", "cluster.tokens.list", "directory.sync", "acme.renew", "acme.disable")),
	("cluster.tokens.revoke", ROOT, {"id": "0"}, ANY),
	*((route, ROOT, {"name": "absent"}, ANY) for route in ("cluster.drain", "cluster.remove")),
	*((route, ROOT, {}, DISRUPTIVE) for route in (
		"stop", "accept_loss", "cluster.init", "cluster.recover", "cluster.ca.rotate")),
	("cluster.join", ROOT, {"address": "127.0.0.1:1", "token": "0"}, DISRUPTIVE),
	("cluster.reconnect", ROOT, {"addresses": []}, DISRUPTIVE),
	("acme.enable", ROOT, {"authority": "https://127.0.0.1:1/", "accept_terms": False}, DISRUPTIVE),
]
