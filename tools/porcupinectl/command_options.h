/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The options of the subcommands. Only command.c includes this; its rows need the sizes of the arrays. */
#ifndef PORCUPINECTL_COMMAND_OPTIONS_H
#define PORCUPINECTL_COMMAND_OPTIONS_H

#include "tools/porcupinectl/command.h"

#define AT(field) offsetof(struct given, field)
#define ROW_PASSWORD                                                                                                              \
	{ "password-file", 0, KEEL_OPTION_STRING, AT(password_file), "FILE",                                                       \
	  "Read the password from FILE; - is stdin." },                                                                \
	{ "generate", 'g', KEEL_OPTION_FLAG, AT(generate), NULL, "Generate a password and print it." },                                \
	{ "hash", 0, KEEL_OPTION_STRING, AT(hash), "STRING", "Use a crypt(3) or Dovecot password hash." },                    \
	{ "no-login", 0, KEEL_OPTION_FLAG, AT(no_login), NULL, "Set no password, which disables login." }

static const struct keel_option prefix_rows[] = {
	{ "prefix", 0, KEEL_OPTION_STRING, AT(prefix), "TEXT", "List only the names that begin with TEXT." },
};
static const struct keel_option user_add_rows[] = {
	ROW_PASSWORD,
	{ "quota", 'q', KEEL_OPTION_STRING, AT(quota), "SIZE", "Storage quota: 500M, 2G, unlimited or default." },
	{ "name", 0, KEEL_OPTION_STRING, AT(name), "TEXT", "The person's display name." },
};
static const struct keel_option setup_rows[] = {
	{ "password-file", 0, KEEL_OPTION_STRING, AT(password_file), "FILE",
	  "Read the password from FILE; - is stdin." },
};
static const struct keel_option user_passwd_rows[] = { ROW_PASSWORD };
static const struct keel_option user_import_rows[] = {
	{ "domain", 0, KEEL_OPTION_STRING, AT(domain), "DOMAIN", "Domain for user names without a domain." },
	{ "scheme", 0, KEEL_OPTION_STRING, AT(scheme), "SCHEME",
	  "Scheme for passwords without a prefix (default: CRYPT)." },
};
static const struct keel_option user_list_rows[] = {
	{ "prefix", 0, KEEL_OPTION_STRING, AT(prefix), "TEXT", "List only the names that begin with TEXT." },
	{ "removed", 0, KEEL_OPTION_FLAG, AT(removed), NULL, "List the removed accounts that undelete can restore." },
};
static const struct keel_option user_remove_rows[] = {
	{ "purge", 0, KEEL_OPTION_FLAG, AT(purge), NULL, "Erase at once, so that undelete cannot restore it." },
};
static const struct keel_option user_leave_rows[] = {
	{ "forward", 0, KEEL_OPTION_STRINGS, AT(person.forward), "TO", "Forward new mail to TO; repeatable." },
	{ "reply", 0, KEEL_OPTION_STRING, AT(person.reply), "TEXT", "Answer new mail with TEXT." },
	{ "share-with", 0, KEEL_OPTION_STRINGS, AT(person.share_with), "USER",
	  "Share the mail with USER; repeatable." },
};
static const struct keel_option group_rows[] = {
	{ "sender", 0, KEEL_OPTION_STRINGS, AT(person.senders), "SENDER", "Accept only mail from SENDER; repeatable." },
};
static const struct keel_option domain_reports_rows[] = {
	{ "days", 0, KEEL_OPTION_STRING, AT(days), "COUNT", "The period, up to 366 days (default: 30)." },
};
static const struct keel_option domain_limit_rows[] = {
	{ "accounts", 0, KEEL_OPTION_STRING, AT(person.accounts), "COUNT", "Accounts besides the postmaster." },
	{ "storage", 0, KEEL_OPTION_STRING, AT(person.storage), "SIZE", "Sum of the accounts' quotas." },
	{ "per-hour", 0, KEEL_OPTION_STRING, AT(per_hour), "COUNT", "Outside recipients at once and per hour." },
	{ "per-day", 0, KEEL_OPTION_STRING, AT(per_day), "COUNT", "Outside recipients at once and per day." },
};
static const struct keel_option undelete_rows[] = {
	{ "since", 0, KEEL_OPTION_STRING, AT(since), "TIME", "Restore only what was deleted since TIME." },
	{ "mailbox", 'm', KEEL_OPTION_STRING, AT(mailbox), "NAME", "Restore only this mailbox and those below it." },
	{ "id", 0, KEEL_OPTION_STRINGS, AT(ids), "ID", "Restore only this message; repeatable." },
	{ "as", 0, KEEL_OPTION_STRING, AT(new_address), "NEW", "Give the removed account this address." },
	{ "dry-run", 'n', KEEL_OPTION_FLAG, AT(dry_run), NULL, "Show what would be restored, and change nothing." },
};
static const struct keel_option deleted_rows[] = {
	{ "since", 0, KEEL_OPTION_STRING, AT(since), "TIME", "List only what was deleted since TIME." },
	{ "mailbox", 'm', KEEL_OPTION_STRING, AT(mailbox), "NAME", "List only this mailbox and those below it." },
};
static const struct keel_option reset_rows[] = {
	{ "lifetime", 0, KEEL_OPTION_STRING, AT(period), "TIME", "Validity of the link, up to 30d (default: 1d)." },
};
static const struct keel_option vacation_rows[] = {
	{ "subject", 0, KEEL_OPTION_STRING, AT(vacation.subject), "TEXT", "Subject of the reply." },
	{ "text", 0, KEEL_OPTION_STRING, AT(vacation.text), "TEXT", "Text of the reply, in place of FILE." },
	{ "start", 0, KEEL_OPTION_STRING, AT(vacation.start), "DATE", "First day of replies, as YYYY-MM-DD." },
	{ "end", 0, KEEL_OPTION_STRING, AT(vacation.end), "DATE", "Last day of replies, as YYYY-MM-DD." },
};
static const struct keel_option forward_rows[] = {
	{ "no-copy", 0, KEEL_OPTION_FLAG, AT(no_copy), NULL, "Keep no copy of forwarded mail in INBOX." },
};
static const struct keel_option limit_rows[] = {
	{ "per-hour", 0, KEEL_OPTION_STRING, AT(per_hour), "COUNT", "Outside recipients at once and per hour." },
	{ "per-day", 0, KEEL_OPTION_STRING, AT(per_day), "COUNT", "Outside recipients at once and per day." },
};
static const struct keel_option force_rows[] = {
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Also delete the domain's accounts, aliases and mail." },
};
static const struct keel_option alias_rows[] = {
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Replace an alias, or redirect an account's mail." },
	{ "domain", 0, KEEL_OPTION_STRING, AT(domain), "DOMAIN", "Domain for names without a domain." },
};
static const struct keel_option acme_rows[] = {
	{ "accept-terms", 0, KEEL_OPTION_FLAG, AT(acme.accept_terms), NULL,
	  "Accept the authority's terms of service." },
	{ "email", 0, KEEL_OPTION_STRING, AT(acme.email), "ADDRESS",
	  "Contact address; the default is the postmaster." },
	{ "ca-file", 0, KEEL_OPTION_STRING, AT(acme.ca_file), "FILE",
	  "Verify a private authority with this PEM file." },
	{ "name", 0, KEEL_OPTION_STRINGS, AT(acme.names), "HOST", "Also obtain a certificate for HOST; repeatable." },
	{ "skip", 0, KEEL_OPTION_STRINGS, AT(acme.skip), "HOST", "Obtain no certificate for HOST; repeatable." },
	{ "new-account", 0, KEEL_OPTION_FLAG, AT(acme.new_account), NULL,
	  "Replace the account's key, as after a theft." },
	{ "no-rsa", 0, KEEL_OPTION_FLAG, AT(acme.no_rsa), NULL, "Obtain no RSA certificates for old clients." },
	{ "eab-id", 0, KEEL_OPTION_STRING, AT(acme.eab_id), "ID", "Key ID of your account at the authority." },
	{ "eab-key-file", 0, KEEL_OPTION_STRING, AT(acme.eab_key_file), "FILE",
	  "File with that account's HMAC key in base64." },
};
static const struct keel_option upgrade_defaults_rows[] = {
	{ "dry-run", 'n', KEEL_OPTION_FLAG, AT(dry_run), NULL, "Show the changes, and make none." },
};
static const struct keel_option directory_sync_rows[] = {
	{ "dry-run", 'n', KEEL_OPTION_FLAG, AT(dry_run), NULL, "Show the changes, and make none." },
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Go on although many entries are missing." },
	{ "adopt", 0, KEEL_OPTION_FLAG, AT(adopt), NULL, "Take over accounts and aliases that are in the way." },
	{ "same-person", 0, KEEL_OPTION_STRING, AT(person.same_person), "ADDRESS",
	  "Give this account to its user's new entry." },
};
static const struct keel_option share_add_rows[] = {
	{ "read-only", 0, KEEL_OPTION_FLAG, AT(read_only), NULL, "Allow only reading; flags do not change." },
	{ "send-as", 0, KEEL_OPTION_FLAG, AT(send_as), NULL, "Also allow sending as the owner." },
};
static const struct keel_option api_token_rows[] = {
	{ "domain", 0, KEEL_OPTION_STRINGS, AT(access.domains), "DOMAIN",
	  "Limit the role to this domain; repeatable." },
	{ "role", 0, KEEL_OPTION_STRING, AT(access.role), "ROLE", "The token's role (default: administrator)." },
	{ "lifetime", 0, KEEL_OPTION_STRING, AT(period), "TIME", "Let the token expire after TIME, such as 90d." },
};
static const struct keel_option script_rows[] = {
	{ "activate", 'a', KEEL_OPTION_FLAG, AT(activate), NULL, "Also activate the script." },
};
static const struct keel_option list_rows[] = {
	{ "description", 0, KEEL_OPTION_STRING, AT(list.description), "TEXT", "The list's title, for List-Id." },
	{ "post", 0, KEEL_OPTION_STRING, AT(list.post), "WHO",
	  "Allowed authors: members, anyone, moderators or nobody." },
	{ "subscribe", 0, KEEL_OPTION_STRING, AT(list.subscribe), "WHO",
	  "Subscription by mail: moderated, anyone or nobody." },
	{ "from", 0, KEEL_OPTION_STRING, AT(list.from), "list|author", "The address in the From field of posts." },
	{ "rate", 0, KEEL_OPTION_STRING, AT(list.rate), "COUNT", "Posts per author and hour; 0 is no limit." },
	{ "owner", 0, KEEL_OPTION_STRINGS, AT(list.owners), "ADDRESS", "Add an owner of the list; repeatable." },
};
static const struct keel_option role_rows[] = {
	{ "role", 0, KEEL_OPTION_STRING, AT(list.role), "ROLE",
	  "Role in the list: member (default), owner, moderator or poster." },
	/* Only the listing has this. */
	{ "prefix", 0, KEEL_OPTION_STRING, AT(prefix), "TEXT", "List only the names that begin with TEXT." },
};
static const struct keel_option dkim_rows[] = {
	{ "rotate", 0, KEEL_OPTION_FLAG, AT(rotate), NULL, "Create keys to replace the active ones." },
	{ "ed25519", 0, KEEL_OPTION_FLAG, AT(ed25519), NULL, "Add an Ed25519 key, for a second signature." },
	{ "import", 0, KEEL_OPTION_STRING, AT(key_file), "FILE", "Add the private key in this PEM file." },
	{ "selector", 0, KEEL_OPTION_STRING, AT(selector), "NAME", "Selector of the imported key." },
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Activate new keys without checking DNS." },
	{ "retire", 0, KEEL_OPTION_STRING, AT(retire), "SELECTOR", "Stop signing with this key." },
	{ "status", 0, KEEL_OPTION_FLAG, AT(status), NULL, "Show the keys and change nothing." },
};
static const struct keel_option compact_rows[] = {
	{ "min-dead", 0, KEEL_OPTION_NUMBER, AT(min_dead), "PERCENT",
	  "Skip segments with less than PERCENT deleted data." },
};
static const struct keel_option backup_rows[] = {
	{ "verify", 0, KEEL_OPTION_FLAG, AT(verify), NULL, "Also check and repair the files already in DIR." },
};
static const struct keel_option restore_rows[] = {
	{ "account", 0, KEEL_OPTION_STRING, AT(account), "ADDRESS", "Only add what this account or list lacks." },
	{ "mailbox", 'm', KEEL_OPTION_STRING, AT(mailbox), "NAME", "With --account, restore only this mailbox." },
	{ "as", 0, KEEL_OPTION_STRING, AT(new_address), "OTHER", "With --account, add its mail to OTHER." },
	{ "all", 0, KEEL_OPTION_FLAG, AT(all), NULL, "Only add the missing accounts and other data." },
	{ "damaged", 0, KEEL_OPTION_FLAG, AT(damaged), NULL, "Only replace the messages that cannot be read." },
	{ "missing", 0, KEEL_OPTION_FLAG, AT(missing), NULL, "Only add the mail that existing accounts lack." },
	{ "lost", 0, KEEL_OPTION_FLAG, AT(lost), NULL, "As --missing and --all, and send the queued mail." },
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Restore the intact part of a damaged backup." },
};
static const struct keel_option token_rows[] = {
	{ "lifetime", 0, KEEL_OPTION_NUMBER, AT(lifetime), "SECONDS", "Validity of the token (default: 3600)." },
};
static const struct keel_option sieve_test_rows[] = {
	{ "sender", 0, KEEL_OPTION_STRING, AT(sender), "ADDRESS", "Envelope sender; <> is the null path." },
	{ "recipient", 0, KEEL_OPTION_STRING, AT(recipient), "ADDRESS", "Envelope recipient." },
};
static const struct keel_option queue_rows[] = {
	{ "account", 0, KEEL_OPTION_STRING, AT(account), "ADDRESS", "Only mail that this account has submitted." },
	{ "sender", 0, KEEL_OPTION_STRING, AT(sender), "ADDRESS", "Only this envelope sender, @DOMAIN or <>." },
};
#define ROW_ROUTE_SENDER \
	{ \
		"sender", 0, KEEL_OPTION_FLAG, AT(route.sender), NULL, "DOMAIN is the sender's domain." \
	}
static const struct keel_option route_remove_rows[] = { ROW_ROUTE_SENDER };
static const struct keel_option route_add_rows[] = {
	ROW_ROUTE_SENDER,
	{ "unknown-users", 0, KEEL_OPTION_FLAG, AT(route.unknown_users), NULL,
	  "Route the unknown addresses of a local domain." },
	{ "tls", 0, KEEL_OPTION_STRING, AT(route.tls), "POLICY", "TLS: opportunistic, required or verified." },
	{ "implicit-tls", 0, KEEL_OPTION_FLAG, AT(route.implicit_tls), NULL, "Start with TLS, as on port 465." },
	{ "user", 0, KEEL_OPTION_STRING, AT(route.user), "NAME", "Log in at the next hop with this name." },
	{ "password-file", 0, KEEL_OPTION_STRING, AT(password_file), "FILE",
	  "Read the password from FILE; - is stdin." },
	{ "source", 0, KEEL_OPTION_STRINGS, AT(route.sources), "ADDRESS", "Connect from this IP address; repeatable." },
	{ "family", 0, KEEL_OPTION_STRING, AT(route.family), "ipv4|ipv6", "Connect only with this protocol." },
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Replace an existing route." },
};
static const struct keel_option trace_rows[] = {
	{ "limit", 'n', KEEL_OPTION_NUMBER, AT(limit), "COUNT", "Show the newest COUNT events (default: 100)." },
};
static const struct keel_option drain_rows[] = {
	{ "cancel", 0, KEEL_OPTION_FLAG, AT(cancel), NULL, "Stop draining, and place replicas on the node again." },
	{ "wait", 0, KEEL_OPTION_FLAG, AT(wait), NULL, "Show progress until the moves have ended." },
};
static const struct keel_option share_rows[] = {
	{ "wait", 0, KEEL_OPTION_FLAG, AT(wait), NULL, "Show progress until this node has its share." },
};
static const struct keel_option recover_rows[] = {
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Confirm the loss of the nodes that are down." },
	{ "discard", 0, KEEL_OPTION_FLAG, AT(discard), NULL, "Give up the shards without a surviving replica." },
};
#define ROW_TRANSFER                                                                                                   \
	{ "format", 0, KEEL_OPTION_STRING, AT(format), "maildir|mbox", "Format of PATH (default: maildir)." },         \
	{ "mailbox", 'm', KEEL_OPTION_STRING, AT(mailbox), "NAME", "Transfer only this mailbox." }
static const struct keel_option transfer_rows[] = { ROW_TRANSFER };
static const struct keel_option import_rows[] = {
	ROW_TRANSFER,
	{ "add", 0, KEEL_OPTION_STRING, AT(add), "new|missing|all", "Messages to add (default: new)." },
	{ "uidl-format", 0, KEEL_OPTION_STRING, AT(uidl_format), "FORMAT",
	  "The pop3_uidl_format of the Dovecot source." },
};

#endif
