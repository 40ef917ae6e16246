// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/porcupinectl/command.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command_options.h"

static const struct keel_option global_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, offsetof(struct global, socket), "PATH",
	  "Control socket (default: " DEFAULT_SOCKET ")." },
	{ "store", 0, KEEL_OPTION_STRING, offsetof(struct global, store), "PATH",
	  "Open the store in PATH while no node is running." },
	{ "json", 'j', KEEL_OPTION_FLAG, offsetof(struct global, json), NULL, "Print the result as JSON." },
};

static const struct keel_options global_table = {
	.program = "porcupinectl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Manage a porcupined mail node.",
	.rows = global_rows,
	.n = KEEL_COUNT(global_rows),
	.stop_at_first = true,
	.manual_section = 1,
};

static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print the result as JSON."
};

/* clang-format off */
static const struct command rows[] = {
	{ { "status", "", "Show the node's ports, sessions and store.", NULL, 0, 0, 0,
	    .heading = "Node" },
	  "status", NULL, show_status, false },
	{ { "setup", "DOMAIN ADDRESS", "Set up a domain and the first administrator.",
	    setup_rows, KEEL_COUNT(setup_rows), 2, 2,
	    .details = "Reloads the settings, creates the domain, its DKIM key and the account ADDRESS, and gives that "
	               "account the role administrator. Prints the DNS records, a generated password and the console's "
	               "address. Existing keys and passwords are kept.",
	    .example = "porcupinectl setup example.org anna@example.org" },
	  NULL, setup_fill, setup_show, .run = setup_run },
	{ { "metrics", "", "Print the node's Prometheus metrics.", NULL, 0, 0, 0 },
	  "metrics", NULL, show_metrics, false },
	{ { "problems", "", "List what needs a person in the whole cluster.", NULL, 0, 0, 0,
	    .details = "Each problem comes with its remedy. The exit status is 1 if there is one. A pending "
	               "condition has not lasted long enough to be a problem." },
	  "problems", NULL, problems_show, false },
	{ { "jobs", "", "List the node's background jobs.", NULL, 0, 0, 0,
	    .details = "Each line has a job's state, last run and progress since the node's start. The error of a "
	               "failed run follows." },
	  "jobs", NULL, jobs_show, false },
	{ { "log-level", "[LEVEL]", "Show or set the log level.", NULL, 0, 0, 1,
	    .details = "LEVEL is error, warning, notice, info or debug, and lasts until the next reload." },
	  "log_level", fill_level, show_level, false },
	{ { "reload", "", "Reload the settings and the TLS certificate.", NULL, 0, 0, 0 },
	  "reload", NULL, show_reload, false },
	{ { "stop", "", "Stop the node and wait until it has exited.", NULL, 0, 0, 0 },
	  "stop", NULL, NULL, false },
	{ { "dashboard password", "", "Generate and print a new dashboard password.", NULL, 0, 0, 0,
	    .details = "The new password applies to all nodes of the cluster, and closes the dashboard's sessions." },
	  "dashboard.password", NULL, settings_show_password, false },
	{ { "secrets rotate", "", "Replace the secrets of SRS and of list links.", NULL, 0, 0, 0,
	    .details = "Run it after the theft of a node or a backup. Bounces of mail that was forwarded or posted "
	               "earlier are then refused, and the lists' earlier links and confirmations stop working." },
	  "secrets.rotate", NULL, NULL, true },

	{ { "cluster init", "", "Create a cluster from this node and its mail.", NULL, 0, 0, 0,
	    .heading = "Cluster",
	    .details = "The node needs the setting cluster.listen. It closes its sessions once." },
	  "cluster.init", NULL, cluster_show_status, false, true },
	{ { "cluster token", "", "Create a token that lets one node join.", token_rows, KEEL_COUNT(token_rows), 0, 0 },
	  "cluster.token", cluster_fill_token, cluster_show_token, false },
	{ { "cluster tokens list", "", "List the unused tokens.", NULL, 0, 0, 0,
	    .details = "Each line has a token's ID, its expiry, and the node that created it. The node is - for a token "
	               "that was created while any node ran release 0.2.0." },
	  "cluster.tokens.list", NULL, cluster_show_tokens, false },
	{ { "cluster tokens revoke", "ID", "Invalidate an unused token.", NULL, 0, 1, 1,
	    .details = "ID is from 'porcupinectl cluster tokens list'. No node may run release 0.2.0." },
	  "cluster.tokens.revoke", cluster_fill_revoke, NULL, false },
	{ { "cluster join", "ADDRESS TOKEN", "Add this empty node to a cluster.", share_rows, KEEL_COUNT(share_rows), 2, 2,
	    .details = "ADDRESS is the HOST:PORT of any node of the cluster, and TOKEN is the output of "
	               "'porcupinectl cluster token' there. This node must have no mail, and no account but "
	               "postmasters.",
	    .example = "porcupinectl cluster join mail1.example.org:7025 TOKEN" },
	  "cluster.join", cluster_fill_join, cluster_show_status, false, true },
	{ { "cluster status", "", "Show the health of nodes and shards.", share_rows, KEEL_COUNT(share_rows), 0, 0 },
	  "cluster.status", NULL, cluster_show_status, false },
	{ { "cluster settings", "", "List the settings that belong to the cluster.", NULL, 0, 0, 0,
	    .details = "Each line has a setting, its source (cluster or file) and its value on this node. Warnings "
	               "about differences between nodes follow." },
	  "cluster.settings", NULL, settings_show, false },
	{ { "cluster set", "NAME VALUE", "Store a setting for all nodes.", NULL, 0, 2, 2,
	    .details = "The value overrides the settings file of every node, also of nodes that return or join later. "
	               "It applies at once, unless the command names nodes to restart. A list is written as A,B. "
	               "The command also works on a node that is not in a cluster.\n\n"
	               "If VALUE is -, a secret is read from the terminal or from standard input.\n\n"
	               "A lower cluster.replicas deletes copies of the mail.",
	    .example = "porcupinectl cluster set quota.default 5G" },
	  "cluster.set", settings_fill, settings_show_change, false },
	{ { "cluster unset", "NAME", "Let each node use its file for a setting.", NULL, 0, 1, 1 },
	  "cluster.unset", settings_fill, settings_show_change, false },
	{ { "cluster drain", "NODE", "Move all replicas off a node.", drain_rows, KEEL_COUNT(drain_rows), 1, 1,
	    .heading = "Cluster repair",
	    .details = "Without --wait, the command returns at once; 'porcupinectl cluster status' shows the node as "
	               "drained when it is empty. The node keeps serving clients." },
	  "cluster.drain", cluster_fill_drain, NULL, false },
	{ { "cluster remove", "NODE", "Remove another node from the cluster.", NULL, 0, 1, 1,
	    .details = "The cluster needs a majority before and after. The command returns when other nodes have "
	               "taken over the node's shards. The node's unused tokens become invalid. The output names "
	               "the secrets that the node keeps, and the commands that replace them." },
	  "cluster.remove", cluster_fill_remove, cluster_show_removal, false },
	{ { "cluster ca rotate", "", "Replace the cluster's CA.", NULL, 0, 0, 0,
	    .details = "Run it after removing a node that may be in other hands. The cluster keeps serving, and a node "
	               "that is down gets the new CA when it returns. All unused tokens become invalid." },
	  "cluster.ca.rotate", NULL, cluster_show_rotation, false },
	{ { "cluster recover", "", "Continue without a majority; can lose mail.",
	    recover_rows, KEEL_COUNT(recover_rows), 0, 0,
	    .details = "Without --force, the command lists the affected accounts and changes nothing. With it, each "
	               "shard without a majority continues from its best surviving replica. Acknowledged mail and "
	               "other changes that only the lost nodes have are lost. The mailboxes of those shards get a "
	               "new UIDVALIDITY, so IMAP clients download their mail again.\n\n"
	               "Use it only if the nodes that are down are stopped for good." },
	  "cluster.recover", recover_fill, recover_show, false, true },
	{ { "cluster reconnect", "ADDRESS...", "Find nodes at their new addresses.", NULL, 0, 1, -1,
	    .details = "ADDRESS is the HOST or HOST:PORT of another node. The command needs no majority, and one "
	               "node passes the addresses on to the others.",
	    .example = "porcupinectl cluster reconnect 192.0.2.12 192.0.2.13" },
	  "cluster.reconnect", reconnect_fill, reconnect_show, false },

	{ { "upgrade status", "", "Show each node's release, and what is waiting.", NULL, 0, 0, 0,
	    .heading = "Upgrades",
	    .details = "The state is mixed while a node runs an earlier release, unfinished while a return to "
	               "that release is possible, and finished afterwards." },
	  "upgrade.status", NULL, upgrade_show, false },
	{ { "upgrade finish", "", "Activate the new formats; cannot be undone.", NULL, 0, 0, 0,
	    .details = "Every node must be up and run this release. Afterwards, earlier releases refuse the nodes' "
	               "data and new backups. The command also works on a node that is not in a cluster." },
	  "upgrade.finish", NULL, upgrade_show, false },
	{ { "upgrade defaults", "", "Adopt this release's recommended settings.", upgrade_defaults_rows, KEEL_COUNT(upgrade_defaults_rows), 0, 0,
	    .details = "Stores the newest level of the setting defaults for all nodes, after upgrade finish. Explicit "
	               "values stay, and no listener is opened. cluster unset defaults undoes it.",
	    .example = "porcupinectl upgrade defaults --dry-run" },
	  "upgrade.defaults", upgrade_defaults_fill, upgrade_defaults_show, false },

	{ { "user add", "ADDRESS", "Create an account.", user_add_rows, KEEL_COUNT(user_add_rows), 1, 1,
	    .heading = "Accounts",
	    .details = "The domain of ADDRESS must be local. Without a password option, the command prompts for the "
	               "password, or reads it from standard input.",
	    .example = "porcupinectl user add --generate --quota=2G anna@example.org" },
	  "user.add", fill_user_add, show_added, true },
	{ { "user import", "FILE", "Create accounts from CSV or a Dovecot passwd-file.",
	    user_import_rows, KEEL_COUNT(user_import_rows), 1, 1,
	    .details = "A CSV file has a heading with the column Address or Email, and may have Name, Password and Quota. "
	               "If a line has an error, no account is created. Existing accounts are kept." },
	  "user.import", fill_user_import, show_user_import, true },
	{ { "user list", "[DOMAIN]", "List accounts with their usage and quota.",
	    user_list_rows, KEEL_COUNT(user_list_rows), 0, 1 },
	  "user.list", undelete_fill_users, undelete_show_users, true },
	{ { "user search", "TEXT...", "Find accounts by name, address or alias.", NULL, 0, 1, -1,
	    .details = "TEXT is the start of an address or alias, or words of a name in any order. Case and accents do "
	               "not matter.",
	    .example = "porcupinectl user search berg" },
	  "user.search", search_fill, search_show, true },
	{ { "user name", "ADDRESS NAME", "Set an account's display name.", NULL, 0, 2, 2,
	    .details = "An empty NAME removes it.",
	    .example = "porcupinectl user name anna@example.org 'Anna Berg'" },
	  "user.name.set", name_fill, NULL, true },
	{ { "user show", "ADDRESS", "Show an account's addresses, rights and mail route.", NULL, 0, 1, 1 },
	  "user.show", person_fill_show, person_show, true },
	{ { "user leave", "ADDRESS", "End a person's logins and rights; keep the mail.",
	    user_leave_rows, KEEL_COUNT(user_leave_rows), 1, 1,
	    .details = "The account's passwords, second factor, role, grants, memberships and the shares that it has are "
	               "permanently lost, and its script and presets are turned off. Mail keeps arriving at all of its "
	               "addresses. A repeated command sets --forward and --reply again.",
	    .example = "porcupinectl user leave anna@example.org --forward=ben@example.org" },
	  "user.leave", person_fill_leave, person_show_left, true },
	{ { "user rename", "OLD NEW", "Give an account another address.", NULL, 0, 2, 2,
	    .details = "The account keeps its mail, passwords, scripts, shares and memberships, and OLD becomes an "
	               "alias of NEW. Its sessions are closed, and clients must log in as NEW.",
	    .example = "porcupinectl user rename anna@example.org anna.berg@example.org" },
	  "user.rename", rename_fill, rename_show, true },
	{ { "user remove", "ADDRESS", "Delete an account and all its mail.",
	    user_remove_rows, KEEL_COUNT(user_remove_rows), 1, 1,
	    .details = "'porcupinectl undelete' restores the account for the time of the setting undelete.period. "
	               "After it, without it, with --purge and with --store, the mail is permanently lost, unless a "
	               "backup has it: see 'porcupinectl restore --help'. 'porcupinectl export' saves it first.\n\n"
	               "Aliases, groups, lists, forwards and grants stop naming the account; undelete brings that back. "
	               "If no user has ADDRESS, --purge erases the removed accounts that had it." },
	  "user.remove", undelete_fill_removal, restore_show_user_removed, true },
	{ { "user deleted", "ADDRESS [TEXT]", "List the messages that undelete can restore.",
	    deleted_rows, KEEL_COUNT(deleted_rows), 1, 2,
	    .details = "Each line has a message's ID, the time of its deletion, its mailbox, sender and subject. TEXT is a "
	               "part of the sender or the subject. 'porcupinectl undelete --id' restores single messages." },
	  "undelete.list", undelete_fill_list, undelete_show_list, true },
	{ { "undelete", "ADDRESS", "Restore deleted mail or a removed account.",
	    undelete_rows, KEEL_COUNT(undelete_rows), 1, 1,
	    .details = "Messages return to their mailboxes with their flags and dates, for the time of the setting "
	               "undelete.period. An expunged message is skipped if the account has a copy of it, so the command "
	               "can be repeated. A removed account returns as it was; a second run restores its deleted mail.\n\n"
	               "TIME is an age such as 30m, 2h or 3d, or YYYY-MM-DD [HH:MM[:SS]] in local time, unless Z or an "
	               "offset follows.",
	    .example = "porcupinectl undelete anna@example.org --dry-run\n"
	               "porcupinectl undelete anna@example.org --mailbox=Projects --since=2h" },
	  "undelete", undelete_fill, undelete_show, true },
	{ { "quota set", "ADDRESS SIZE", "Set an account's storage quota.", NULL, 0, 2, 2,
	    .details = "SIZE is a number of bytes with an optional suffix k, M, G or T (powers of 1024), "
	               "'default', or 0 or 'unlimited' for no limit.",
	    .example = "porcupinectl quota set anna@example.org 2G" },
	  "quota.set", fill_quota_set, NULL, true },

	{ { "user passwd", "ADDRESS", "Set an account's password.",
	    user_passwd_rows, KEEL_COUNT(user_passwd_rows), 1, 1,
	    .heading = "Passwords",
	    .details = "Without a password option, the command prompts for the password, or reads it from standard "
	               "input. The account's sessions are closed. Its application passwords stay valid." },
	  "user.passwd", fill_passwd, NULL, true },
	{ { "user reset", "ADDRESS", "Print a link at which the user sets a password.",
	    reset_rows, KEEL_COUNT(reset_rows), 1, 1,
	    .details = "The link is the last line. It leads to the portal, works once, and replaces an earlier one.",
	    .example = "porcupinectl user reset anna@example.org --lifetime=2h" },
	  "user.reset", reset_fill, reset_show, false },
	{ { "user app-password add", "ADDRESS [NAME]", "Generate a password for one client.", NULL, 0, 1, 2,
	    .details = "The password is printed only once, on the last line. The default NAME is client-N.",
	    .example = "porcupinectl user app-password add anna@example.org phone" },
	  "user.app_password.add", app_password_fill, app_password_show_added, true },
	{ { "user app-password list", "ADDRESS", "List an account's application passwords.", NULL, 0, 1, 1,
	    .details = "The last use is recorded once an hour." },
	  "user.app_password.list", fill_address, app_password_show_list, true },
	{ { "user app-password remove", "ADDRESS NAME", "Remove an application password.", NULL, 0, 2, 2,
	    .details = "The sessions that have logged in with it are closed." },
	  "user.app_password.remove", app_password_fill, NULL, true },

	{ { "user vacation set", "ADDRESS [FILE]", "Turn an account's vacation reply on.", vacation_rows,
	    KEEL_COUNT(vacation_rows), 1, 2,
	    .heading = "Vacation and forwarding",
	    .details = "FILE has the text; - is standard input. An omitted value stays as it was, and an empty one is "
	               "removed. Each sender gets one reply a week.",
	    .example = "porcupinectl user vacation set --end 2030-07-31 anna@example.org away.txt" },
	  "user.vacation.set", vacation_fill, vacation_show, true },
	{ { "user vacation show", "ADDRESS", "Show an account's vacation reply.", NULL, 0, 1, 1 },
	  "user.vacation.show", fill_address, vacation_show, true },
	{ { "user vacation off", "ADDRESS", "Turn an account's vacation reply off.", NULL, 0, 1, 1 },
	  "user.vacation.set", vacation_fill_off, NULL, true },
	{ { "user forward set", "ADDRESS TARGET...", "Forward an account's mail.", forward_rows,
	    KEEL_COUNT(forward_rows), 2, -1,
	    .details = "The targets, at most 10, replace the earlier ones. Spam is not forwarded.",
	    .example = "porcupinectl user forward set anna@example.org anna@example.net" },
	  "user.forward.set", forward_fill, forward_show, true },
	{ { "user forward show", "ADDRESS", "Show an account's forwarding.", NULL, 0, 1, 1 },
	  "user.forward.show", fill_address, forward_show, true },
	{ { "user forward off", "ADDRESS", "Stop forwarding an account's mail.", NULL, 0, 1, 1 },
	  "user.forward.set", forward_fill, NULL, true },

	{ { "user login list", "ADDRESS", "List an account's recent logins.", NULL, 0, 1, 1,
	    .heading = "Logging in and sending",
	    .details = "Needs auth.login_history. A client's repeated logins are recorded once an hour." },
	  "user.login.list", fill_address, login_show_list, true },
	{ { "user totp show", "ADDRESS", "Show whether web logins need a second factor.", NULL, 0, 1, 1 },
	  "user.totp.show", fill_address, show_totp, true },
	{ { "user totp remove", "ADDRESS", "Remove an account's second factor.", NULL, 0, 1, 1,
	    .details = "For a user who has lost the device. The account's web sessions end." },
	  "user.totp.remove", fill_address, NULL, true },
	{ { "user master add", "ADDRESS", "Let an account log in as any other.", NULL, 0, 1, 1,
	    .details = "The master user logs in as OTHER*ADDRESS with its own password, or sends OTHER as the "
	               "authorization identity. Each such login is logged." },
	  "user.master.add", fill_address, NULL, true },
	{ { "user master list", "", "List the master users.", NULL, 0, 0, 0 },
	  "user.master.list", NULL, show_masters, true },
	{ { "user master remove", "ADDRESS", "Make a master user an ordinary one.", NULL, 0, 1, 1,
	    .details = "Its sessions in other accounts are closed." },
	  "user.master.remove", fill_address, NULL, true },
	{ { "user suspend", "ADDRESS", "Stop an account's logins and outbound mail.", NULL, 0, 1, 1,
	    .details = "The account's sessions are closed, its queued mail is held, and its Sieve script does not "
	               "run. It keeps its password, and its mail keeps arriving." },
	  "user.suspend", fill_address, queue_show_suspension, true },
	{ { "user resume", "ADDRESS", "End an account's suspension.", NULL, 0, 1, 1,
	    .details = "The account's queued mail is sent, unless it is also held for another reason." },
	  "user.resume", fill_address, queue_show_suspension, true },
	{ { "user limit", "ADDRESS", "Show or set an account's sending limit.",
	    limit_rows, KEEL_COUNT(limit_rows), 1, 1,
	    .details = "COUNT is a number, 'unlimited', or 'default' for the setting "
	               "limits.outside_recipients_per_hour or limits.outside_recipients_per_day.",
	    .example = "porcupinectl user limit --per-hour=20000 --per-day=50000 news@example.org" },
	  "user.limit", limit_fill, limit_show, true },
	{ { "user grant", "ADDRESS [FROM...]", "Show or add an account's further sender addresses.", NULL, 0, 1, -1,
	    .details = "FROM is an address or @DOMAIN. The account may use it as envelope sender and in From, as it "
	               "may its own address and its aliases.",
	    .example = "porcupinectl user grant ben@example.org anna@example.org" },
	  "user.grant", grant_fill, grant_show, true },
	{ { "user revoke", "ADDRESS FROM...", "Remove granted sender addresses.", NULL, 0, 2, -1 },
	  "user.revoke", grant_fill, grant_show, true },

	{ { "domain add", "DOMAIN", "Add a local domain and its postmaster account.", NULL, 0, 1, 1,
	    .heading = "Domains" },
	  "domain.add", fill_domain, show_added, true },
	{ { "domain list", "", "List local domains.", prefix_rows, 1, 0, 0 },
	  "domain.list", fill_domain, show_domains, true },
	{ { "domain dkim", "DOMAIN", "Create, rotate or show a domain's DKIM keys.",
	    dkim_rows, KEEL_COUNT(dkim_rows), 1, 1,
	    .details = "A domain without a key gets an RSA-2048 key, which signs once DNS has its record. A pending "
	               "key that is retired is lost." },
	  "domain.dkim", dkim_fill, dkim_show, true },
	{ { "domain dns", "DOMAIN", "Print the DNS records that a domain needs.", NULL, 0, 1, 1 },
	  "domain.dns", fill_domain, show_records, false },
	{ { "domain check", "DOMAIN", "Check a domain's DNS records and certificates.", NULL, 0, 1, 1,
	    .details = "Prints the record that fixes each finding. The exit status is 1 after an error, or if DNS gave "
	               "no answer within 15 seconds." },
	  "domain.check", fill_domain, domain_check_show, false },
	{ { "domain reports", "DOMAIN", "Sum up a domain's DMARC and TLS reports.",
	    domain_reports_rows, KEEL_COUNT(domain_reports_rows), 1, 1,
	    .details = "Shows the addresses that send in the domain's name, the failures, and whether the policies can be "
	               "tightened. The exit status is 1 if reports cannot arrive.",
	    .example = "porcupinectl domain reports example.org --days=90" },
	  "domain.reports", domain_reports_fill, domain_reports_show, false },
	{ { "domain limit", "DOMAIN", "Show or set a domain's limits.",
	    domain_limit_rows, KEEL_COUNT(domain_limit_rows), 1, 1,
	    .details = "COUNT and SIZE may be 'unlimited'. The domain's administrators cannot change the limits.",
	    .example = "porcupinectl domain limit example.org --accounts=50 --storage=500G" },
	  "domain.limit", limit_fill_domain, limit_show_domain, false },
	{ { "domain remove", "DOMAIN", "Delete a local domain and its DKIM keys.",
	    force_rows, KEEL_COUNT(force_rows), 1, 1,
	    .details = "The keys, and the roles and API tokens for the domain, are permanently lost. "
	               "With --force, so are the domain's lists and aliases, and "
	               "after the time of the setting undelete.period also its accounts and mail." },
	  "domain.remove", fill_domain, show_removed, true },

	{ { "alias add", "ADDRESS TARGET...", "Forward an address to one or more targets.", alias_rows, 1, 2, -1,
	    .heading = "Aliases",
	    .details = "A TARGET is an account, another alias, an address in another domain, or /dev/null. The "
	               "ADDRESS @DOMAIN is the domain's catch-all. With --force, the targets of an existing alias "
	               "are lost.",
	    .example = "porcupinectl alias add info@example.org anna@example.org ben@example.org" },
	  "alias.add", alias_fill_add, alias_show, true },
	{ { "alias import", "FILE", "Import an aliases(5) or virtual(5) file.",
	    alias_rows, KEEL_COUNT(alias_rows), 1, 1,
	    .details = "FILE may be '-' for standard input. With --force, the targets of existing aliases that FILE "
	               "also defines are lost." },
	  "alias.import", alias_fill_import, alias_show, true },
	{ { "alias list", "[DOMAIN]", "List aliases and their targets.", prefix_rows, 1, 0, 1 },
	  "alias.list", fill_domain, show_aliases, true },
	{ { "alias remove", "ADDRESS", "Delete an alias.", NULL, 0, 1, 1 },
	  "alias.remove", fill_address, show_removed, true },

	{ { "group add", "GROUP [MEMBER...]", "Create a group.", group_rows, KEEL_COUNT(group_rows), 1, -1,
	    .heading = "Groups",
	    .details = "GROUP is the group's address. A MEMBER is a user, or an address in another domain.",
	    .example = "porcupinectl group add staff@example.org anna@example.org --sender=site" },
	  "group.add", group_fill, group_show, true },
	{ { "group list", "[DOMAIN]", "List the groups, also those of the directory.", NULL, 0, 0, 1 },
	  "group.list", fill_domain, group_show_all, true },
	{ { "group show", "GROUP", "Show a group's senders and members.", NULL, 0, 1, 1 },
	  NULL, group_fill, group_show, .run = group_run_show },
	{ { "group set", "GROUP SENDER...", "Set who may write to a group.", NULL, 0, 2, -1,
	    .details = "SENDER is anyone, site (all who have logged in or may relay), members, an address or @DOMAIN. "
	               "Other mail is refused, also through an alias.",
	    .example = "porcupinectl group set staff@example.org members news@example.net" },
	  "group.set", group_fill_senders, group_show, true },
	{ { "group members add", "GROUP MEMBER...", "Add members to a group.", NULL, 0, 2, -1 },
	  "group.members.add", group_fill, group_show, true },
	{ { "group members remove", "GROUP MEMBER...", "Remove members from a group.", NULL, 0, 2, -1 },
	  "group.members.remove", group_fill, group_show, true },
	{ { "group remove", "GROUP", "Delete a group and its shares.", NULL, 0, 1, 1,
	    .details = "The member list, the shares and all references to the group are permanently lost." },
	  "group.remove", fill_address, show_removed, true },
	{ { "role set", "ADDRESS ROLE", "Let an account log in to the console.", api_token_rows, 1, 2, 2,
	    .heading = "Roles and API tokens",
	    .details = "ROLE is administrator, domain-administrator, help-desk or read-only, and replaces an earlier "
	               "one. A domain-administrator without --domain manages the domain of ADDRESS.",
	    .example = "porcupinectl role set ben@example.org help-desk --domain=example.org" },
	  "role.set", role_fill, role_show, false },
	{ { "role list", "", "List the accounts that have a role.", NULL, 0, 0, 0 },
	  "role.list", NULL, role_show_list, false },
	{ { "role remove", "ADDRESS", "Withdraw an account's role.", NULL, 0, 1, 1 },
	  "role.remove", fill_address, NULL, false },
	{ { "api-token add", "NAME", "Generate and print a token for the HTTP API.",
	    api_token_rows, KEEL_COUNT(api_token_rows), 1, 1,
	    .details = "ROLE is administrator, domain-administrator, help-desk or read-only. The token is the last "
	               "line of the output, and works on all nodes until it expires or is removed.",
	    .example = "porcupinectl api-token add monitoring --role=read-only" },
	  "api_token.add", api_token_fill, api_token_show, false },
	{ { "api-token list", "", "List the API tokens with their roles.", NULL, 0, 0, 0 },
	  "api_token.list", NULL, api_token_show_list, false },
	{ { "api-token remove", "NAME", "Invalidate an API token on all nodes.", NULL, 0, 1, 1 },
	  "api_token.remove", api_token_fill, NULL, false },

	{ { "acme enable", "AUTHORITY", "Obtain and renew certificates for all nodes.",
	    acme_rows, KEEL_COUNT(acme_rows), 1, 1, .heading = "Certificates",
	    .details = "AUTHORITY is letsencrypt, letsencrypt-staging or the URL of an ACME directory. It must reach "
	               "port 80 under each name. The command waits for the orders, and replaces all earlier options.",
	    .example = "porcupinectl acme enable letsencrypt --accept-terms" },
	  "acme.enable", acme_fill_enable, acme_show, false },
	{ { "acme renew", "[HOST]", "Repeat failed certificate orders now.", NULL, 0, 0, 1,
	    .details = "With HOST, the command replaces the keys and certificates of that name." },
	  "acme.renew", acme_fill_renew, acme_show, false },
	{ { "acme disable", "", "Stop ACME, and serve tls.certificate again." }, "acme.disable", NULL, acme_show, false },
	{ { "certificate list", "", "List the site's names and their certificates." },
	  "certificate.list", NULL, acme_show, false },

	{ { "directory check", "[NAME]", "Test the LDAP servers, or a login name.", NULL, 0, 0, 1,
	    .heading = "LDAP and Active Directory",
	    .details = "The command connects to every server from this node, and counts the users, the groups and the "
	               "changes that are pending. With NAME it also shows the entry and the account of that login." },
	  "directory.check", directory_fill, directory_show_check, false },
	{ { "directory sync", "", "Copy the directory's users and groups now.",
	    directory_sync_rows, KEEL_COUNT(directory_sync_rows), 0, 0,
	    .details = "Each line has a change and its reason. A user who has left is suspended, and keeps all mail. "
	               "The shares of a deleted group, and the local password of an adopted account, are lost.",
	    .example = "porcupinectl directory sync --dry-run" },
	  "directory.sync", directory_fill, directory_show_sync, false },

	{ { "share add", "OWNER USER", "Give a user or a group access to an account.",
	    share_add_rows, KEEL_COUNT(share_add_rows), 2, 2,
	    .heading = "Shared mailboxes",
	    .details = "USER is an account, a group, or an alias that stands for the accounts that it names. The share "
	               "covers all mailboxes of OWNER, also later ones. A repeated command sets its options again.",
	    .example = "porcupinectl share add --send-as support@example.org helpdesk@example.org" },
	  "share.add", share_fill, share_show, false },
	{ { "share list", "OWNER [USER]", "List the shares that an account gives and has.", NULL, 0, 1, 2,
	    .details = "With USER, the command lists the shares of OWNER that apply to USER, also through groups. "
	               "The mailbox * is the whole account. The access to a single mailbox is in the letters of "
	               "RFC 4314." },
	  "share.list", share_fill, share_show, true },
	{ { "share remove", "OWNER USER", "End a user's or group's access to an account.", NULL, 0, 2, 2,
	    .details = "The rights of USER on single mailboxes of OWNER end too, also in open sessions." },
	  "share.remove", share_fill, share_show_removed, true },

	{ { "sieve put", "ADDRESS NAME [FILE]", "Validate and store a Sieve script.",
	    script_rows, KEEL_COUNT(script_rows), 2, 3,
	    .heading = "Sieve scripts",
	    .details = "Without FILE, the script is read from standard input. An existing script of the same name "
	               "is lost.",
	    .example = "porcupinectl sieve put --activate anna@example.org main filter.sieve" },
	  "sieve.put", script_fill_put, script_show_warning, true },
	{ { "sieve get", "ADDRESS [NAME]", "Print a named or the active Sieve script.", NULL, 0, 1, 2 },
	  "sieve.get", script_fill_name, script_show, true },
	{ { "sieve list", "ADDRESS", "List an account's Sieve scripts.", NULL, 0, 1, 1 },
	  "sieve.list", script_fill_name, script_show_list, true },
	{ { "sieve activate", "ADDRESS NAME", "Select the Sieve script that filters new mail.", NULL, 0, 2, 2 },
	  "sieve.activate", script_fill_name, NULL, true },
	{ { "sieve deactivate", "ADDRESS", "Stop filtering an account's new mail.", NULL, 0, 1, 1 },
	  "sieve.deactivate", script_fill_name, NULL, true },
	{ { "sieve remove", "ADDRESS NAME", "Delete an inactive Sieve script.", NULL, 0, 2, 2,
	    .details = "The script is permanently lost; 'porcupinectl sieve get' prints it first." },
	  "sieve.remove", script_fill_name, script_show_warning, true },
	{ { "sieve import", "ADDRESS HOME", "Import an account's scripts from Dovecot.", NULL, 0, 2, 2,
	    .details = "HOME is the account's home directory in Dovecot. Import the mail first, so that mailbox "
	               "names in the scripts can be adapted." },
	  "sieve.import", script_fill_import, script_show_import, true },
	{ { "sieve test", "SCRIPT MESSAGE", "Show a Sieve script's actions on a message.",
	    sieve_test_rows, KEEL_COUNT(sieve_test_rows), 2, 2,
	    .details = "SCRIPT and MESSAGE are files. No node is needed, and nothing is stored or sent." },
	  NULL, sieve_test_fill, sieve_test_show, true },

	{ { "list create", "LIST", "Create a mailing list.", list_rows, KEEL_COUNT(list_rows), 1, 1,
	    .heading = "Mailing lists",
	    .details = "LIST is the list's address. Anybody can post in the name of a member or owner whose domain is not "
	               "the site's, unless it has a DMARC record and verify.mode is junk or refuse; see --post to hold "
	               "every post for approval.",
	    .example = "porcupinectl list create --owner=anna@example.org team@example.org" },
	  "list.create", list_fill, show_added, true },
	{ { "list set", "LIST", "Change a mailing list's options.", list_rows, KEEL_COUNT(list_rows) - 1, 1, 1 },
	  "list.set", list_fill, NULL, true },
	{ { "list show", "LIST", "Show a mailing list's options and owners.", NULL, 0, 1, 1 },
	  "list.show", list_fill, list_show, true },
	{ { "list list", "[DOMAIN]", "List mailing lists.", prefix_rows, 1, 0, 1 },
	  "list.list", fill_domain, list_show_all, true },
	{ { "list remove", "LIST", "Delete a list, its members and held messages.", NULL, 0, 1, 1,
	    .details = "The member list and the held messages are permanently lost." },
	  "list.remove", list_fill, show_removed, true },
	{ { "list members add", "LIST ADDRESS...", "Add list members, or resume suspended ones.", role_rows, 1, 2, -1 },
	  "list.members.add", list_fill_members, list_show_counts, true },
	{ { "list members import", "LIST FILE", "Add the addresses in a file to a list.", role_rows, 1, 2, 2,
	    .details = "FILE has addresses separated by line ends, commas or semicolons, or is a CSV or TSV file "
	               "with a heading. Either all are added or none." },
	  "list.members.import", list_fill_import, list_show_counts, true },
	{ { "list members list", "LIST", "List the members of a mailing list.", role_rows, 2, 1, 1 },
	  "list.members.list", list_fill, list_show_members, true },
	{ { "list members remove", "LIST ADDRESS...", "Remove members from a mailing list.", role_rows, 1, 2, -1 },
	  "list.members.remove", list_fill_members, list_show_counts, true },
	{ { "list held", "LIST [ID]", "List held messages, or print the one with ID.", NULL, 0, 1, 2,
	    .details = "Messages are held for a moderator to approve or reject." },
	  "list.held.list", list_fill_held, list_show_held, true },
	{ { "list approve", "LIST ID...", "Approve held posts or subscriptions.", NULL, 0, 2, -1 },
	  "list.approve", list_fill_decide, list_show_counts, true },
	{ { "list reject", "LIST ID...", "Reject and delete held posts or subscriptions.", NULL, 0, 2, -1,
	    .details = "The held messages are permanently lost. An author who is a member or a confirmed subscriber "
	               "is notified." },
	  "list.reject", list_fill_decide, list_show_counts, true },

	{ { "queue list", "[DOMAIN]", "List the outbound queue.", queue_rows, KEEL_COUNT(queue_rows), 0, 1,
	    .heading = "Outbound queue",
	    .details = "Each recipient has one entry, whose number is the ENTRY of the other commands." },
	  "queue.list", queue_fill_list, show_queue, true },
	{ { "queue destinations", "", "Sum up the queue by the recipients' domains.", NULL, 0, 0, 0,
	    .details = "The longest comes first, with the last answer for its oldest entry." },
	  "queue.destinations", NULL, queue_show_destinations, true },
	{ { "queue show", "ENTRY", "Show a queue entry and its message header.", NULL, 0, 1, 1 },
	  "queue.show", fill_entries, show_entry, true },
	{ { "queue retry", "[ENTRY|DOMAIN|all]", "Send queued mail now, held mail included.",
	    queue_rows, KEEL_COUNT(queue_rows), 0, 1,
	    .details = "The mail of a suspended account is released only by its ENTRY or by --account." },
	  "queue.retry", queue_fill_change, show_changed, true },
	{ { "queue hold", "[ENTRY|DOMAIN|all]", "Suspend delivery of queued mail until a retry.",
	    queue_rows, KEEL_COUNT(queue_rows), 0, 1 },
	  "queue.hold", queue_fill_change, show_changed, true },
	{ { "queue remove", "[ENTRY|DOMAIN|all]", "Delete queued mail without a bounce.",
	    queue_rows, KEEL_COUNT(queue_rows), 0, 1,
	    .details = "The mail is permanently lost, and its sender is not notified.",
	    .example = "porcupinectl queue remove --account=anna@example.org" },
	  "queue.remove", queue_fill_change, show_changed, true },

	{ { "route add", "DOMAIN [HOST[:PORT]]", "Choose how a domain's mail is sent.",
	    route_add_rows, KEEL_COUNT(route_add_rows), 1, 2,
	    .heading = "Routes",
	    .details = "DOMAIN is the recipient's domain, *.DOMAIN for its subdomains, or * for all other mail. HOST is "
	               "the next hop; without it, mail goes to the recipient's MX, also if queue.smarthost is set. "
	               "A recipient's route wins over a sender's. The route applies to all nodes, and each node uses "
	               "the first source address that it has.",
	    .example = "porcupinectl route add example.org old.example.org --unknown-users\n"
	               "porcupinectl route add --sender example.org smtp.example.net:465 --user=site" },
	  "route.add", route_fill, settings_show_change, false },
	{ { "route list", "", "List the routes, without their passwords.", NULL, 0, 0, 0 },
	  "route.list", NULL, route_show_list, false },
	{ { "route remove", "DOMAIN", "Remove a route.", route_remove_rows, KEEL_COUNT(route_remove_rows), 1, 1 },
	  "route.remove", route_fill, settings_show_change, false },

	{ { "trace", "ADDRESS|@DOMAIN|MESSAGE-ID|IP", "Show deliveries, refusals and bounces.",
	    trace_rows, KEEL_COUNT(trace_rows), 1, 1,
	    .heading = "Tracing",
	    .details = "The argument is the address of a sender, recipient, account or From field, @DOMAIN, a "
	               "Message-ID, the id in the reply to DATA, or a client's IP address. All nodes are searched.",
	    .example = "porcupinectl trace anna@example.org\n"
	               "porcupinectl trace @example.org\n"
	               "porcupinectl trace 192.0.2.7" },
	  "trace", trace_fill, trace_show, false },
	{ { "history", "[ADDRESS|DOMAIN]", "Show who has changed what, the newest first.", NULL, 0, 0, 1,
	    .details = "Without an argument, the command shows the changes of settings, tokens, routes, domains and the "
	               "queue. It needs the setting history.period.",
	    .example = "porcupinectl history anna@example.org" },
	  "history", history_fill, history_show, false },

	{ { "scrub", "", "Verify the checksums and index of the store.", NULL, 0, 0, 0,
	    .heading = "Store maintenance",
	    .details = "The exit status is 4 if the store is damaged." },
	  "scrub", NULL, show_scrub, true },
	{ { "compact", "", "Reclaim the disk space of deleted mail.", compact_rows, KEEL_COUNT(compact_rows), 0, 0 },
	  "compact", fill_compact, show_compact, true },
	{ { "accept-loss", "", "Abandon missing segments; their mail is lost.", NULL, 0, 0, 0,
	    .details = "A store with a missing segment is read-only, so that putting the file back restores "
	               "everything. This command is irreversible: the mail in those segments is lost, their changes "
	               "to accounts and passwords are undone, and every mailbox gets a new UIDVALIDITY. It takes "
	               "effect at the node's next start." },
	  "accept_loss", NULL, show_loss, true },

	{ { "backup", "DIR", "Create a backup, or replace the one in DIR.",
	    backup_rows, KEEL_COUNT(backup_rows), 1, 1,
	    .heading = "Backup and restore",
	    .details = "An earlier backup in DIR is lost once the new one is complete, so keep older generations in "
	               "other directories. The node keeps serving clients." },
	  "backup", fill_backup, show_backup, true },
	{ { "restore", "DIR", "Restore an account, or replace all with a backup.",
	    restore_rows, KEEL_COUNT(restore_rows), 1, 1,
	    .details = "Without --account, --all, --damaged, --missing or --lost, the command replaces the store of a "
	               "node that is not in a cluster. "
	               "Mail and other changes since the backup are lost; the previous store is kept in "
	               "replaced-TIME inside the store's directory. Every mailbox gets a new UIDVALIDITY, and mail "
	               "that was queued in the backup is sent again. A running node switches to the restored store "
	               "at its next start.\n\n"
	               "With one of them, it works on any running node, removes nothing, and can be repeated. "
	               "--all adds the missing domains, accounts, lists, aliases and DKIM keys, and into a new store "
	               "or cluster, or for a discarded shard, also the queued mail.",
	    .example = "porcupinectl restore /var/backups/porcupine --account=anna@example.org\n"
	               "porcupinectl --store /var/lib/porcupine/store restore /var/backups/porcupine" },
	  "restore", restore_fill, restore_show, true },

	{ { "export", "ADDRESS PATH", "Export an account's mail as Maildir or mbox.",
	    transfer_rows, KEEL_COUNT(transfer_rows), 2, 2,
	    .heading = "Import and export",
	    .details = "PATH must not exist. A Maildir gets all mailboxes; an mbox file gets one, by default INBOX.",
	    .example = "porcupinectl export anna@example.org sent.mbox --format=mbox --mailbox=Sent" },
	  "export", fill_transfer, show_transfer, true },
	{ { "import", "ADDRESS PATH", "Import a Maildir or mbox into an account.",
	    import_rows, KEEL_COUNT(import_rows), 2, 2,
	    .details = "An import that failed or was interrupted can be repeated.",
	    .example = "porcupinectl import anna@example.org Maildir" },
	  "import", fill_transfer, show_transfer, true },
};
/* clang-format on */

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.all = &json_row,
	.all_n = 1,
	.statuses = "0 success; 1 failure; 2 usage; 3 node unreachable; 4 damage found.",
};
