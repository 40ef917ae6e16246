// SPDX-License-Identifier: GPL-2.0-or-later
/* The paths and menus of the administrator's pages. */
#include "porcupined/front/web/console/page.h"

#define X(path, name) \
	static void name##_serve(struct visit *visit) \
	{ \
		page_serve(visit, &(name)); \
	}
ADMIN_PAGES(X)
#undef X

#define X(path, name) { path, name##_serve },
const struct page_route admin_routes[] = { { "/", overview_serve },
					   { "/password", portal_password_serve },
					   ADMIN_PAGES(X){ 0 } };
#undef X

const struct view_link admin_menu[] = {
	{ "Overview", "/", "cluster.status" },
	{ "Domains", "/domains", "domain.list" },
	{ "Accounts", "/accounts", "user.search" },
	{ "Aliases", "/aliases", "alias.list" },
	{ "Groups", "/groups", "group.list" },
	{ "Lists", "/lists", "list.list" },
	{ "Queue", "/queue", "queue.list" },
	{ "Trace", "/trace", "trace" },
	{ "Senders", "/senders", "senders.list" },
	{ "Nodes", "/nodes", "cluster.status" },
	{ "Certificates", "/certificates", "certificate.list" },
	{ "Settings", "/settings", "cluster.settings" },
	{ "History", "/history", "role.list" },
	{ "Roles", "/roles", "role.list" },
	{ "API tokens", "/tokens", "api_token.list" },
	{ "Password", "/password" },
	{ "Second factor", "/second-factor" },
	{ 0 },
};

const struct view_link accounts_tabs[] = {
	{ "Current", "/accounts?domain={domain}" },
	{ "Forwarding outside", "/accounts/outside?domain={domain}" },
	{ "Removed", "/accounts/removed?domain={domain}" },
	{ 0 },
};

const struct view_link account_tabs[] = {
	{ "Account", ACCOUNT_HREF },
	{ "Application passwords", "/accounts/app-passwords?address={address}", "user.app_password.list" },
	{ "Vacation reply", "/accounts/vacation?address={address}", "user.vacation.show" },
	{ "Forwarding", "/accounts/forwarding?address={address}", "user.forward.show" },
	{ "Senders", "/accounts/senders?address={address}", "user.senders.list" },
	{ "Shares", "/accounts/shares?address={address}", "share.list" },
	{ "Logins", "/accounts/logins?address={address}", "user.login.list" },
	{ "Deleted mail", "/accounts/deleted?address={address}", "undelete" },
	{ "History", "/accounts/history?address={address}", "history" },
	{ "Trace", "/trace?q={address}", "trace" },
	{ 0 },
};

const struct view_link list_tabs[] = {
	{ "Options", "/lists/show?address={address}" },
	{ "Members", "/lists/members?address={address}", "list.members.list" },
	{ "Staff", "/lists/staff?address={address}" },
	{ "Held posts", "/lists/held?address={address}", "list.held.list" },
	{ 0 },
};

const struct view_link queue_tabs[] = {
	{ "Messages", "/queue" },
	{ "Destinations", "/queue/destinations" },
	{ 0 },
};
