// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/ldap/session.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <openldap.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/account/password.h"
#include "tools/lib/keel/cleanup.h"

#define PAGE_ENTRIES 500 /* slapd's default limit; Active Directory's is 1000 */
#define PAGE_HALVINGS_MAX 6
#define PAGES_MAX 100000

int session_fail(struct session *session, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(session->error, sizeof(session->error), format, ap);
	va_end(ap);
	/* Part of it is the server's text, and it may have been cut within a character. */
	for (char *at = session->error; *at; at++)
		if ((unsigned char)*at < ' ' || (unsigned char)*at > '~')
			*at = '?';
	return -EAGAIN;
}

static void request_begin(struct session *session)
{
	deadline_begin(session->watch, &session->deadline, session->fd, session->config.timeout * 1000);
}

static void request_end(struct session *session)
{
	session->timed_out = deadline_end(session->watch, &session->deadline);
	session->is_broken |= session->timed_out;
}

static bool result_is_outage(int result)
{
	switch (result) {
	case LDAP_SERVER_DOWN:
	case LDAP_CONNECT_ERROR:
	case LDAP_DECODING_ERROR:
	case LDAP_BUSY:
	case LDAP_UNAVAILABLE:
		return true;
	default:
		return false;
	}
}

/* Whether a search for a login fails in this way for every name, as after a wrong setting or the loss of a database. */
static bool result_stops_logins(int result)
{
	switch (result) {
	case LDAP_NO_SUCH_OBJECT:
	case LDAP_INVALID_DN_SYNTAX:
	case LDAP_REFERRAL:
	case LDAP_INSUFFICIENT_ACCESS:
	case LDAP_FILTER_ERROR:
		return true;
	default:
		return false;
	}
}

static const char *result_remedy(int result)
{
	switch (result) {
	case LDAP_SIZELIMIT_EXCEEDED:
	case LDAP_ADMINLIMIT_EXCEEDED:
		return "; raise the server's limit for directory.bind_dn (slapd: size.prtotal=unlimited)";
	case LDAP_NO_SUCH_OBJECT:
	case LDAP_INVALID_DN_SYNTAX:
	case LDAP_REFERRAL:
		return "; check directory.base and directory.bind_dn";
	case LDAP_FILTER_ERROR:
		return "; check directory.user_filter and directory.group_filter";
	case LDAP_INVALID_CREDENTIALS:
		return "; check directory.bind_dn and directory.bind_password";
	default:
		return "";
	}
}

static int request_fail(struct session *session, const char *operation, int result)
{
	char *detail = NULL;

	session->is_broken |= result_is_outage(result);
	if (session->timed_out)
		return session_fail(session, "%s: no answer within %llu s (directory.timeout)", operation,
				    (unsigned long long)session->config.timeout);
	if (result > 0)
		ldap_get_option(session->ldap, LDAP_OPT_DIAGNOSTIC_MESSAGE, (void *)&detail);
	if (detail && *detail)
		session_fail(session, "%s: %s (%.200s)%s", operation, ldap_err2string(result), detail,
			     result_remedy(result));
	else
		session_fail(session, "%s: %s%s", operation, ldap_err2string(result), result_remedy(result));
	ldap_memfree(detail);
	return -EAGAIN;
}

/* ---- connecting ---- */

/* Leaves a blocking socket in session->fd. Returns 0 or -errno. */
static int address_connect(struct session *session, const struct addrinfo *address)
{
	KEEL_AUTO_CLOSE int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct pollfd ready = { fd, POLLOUT };
	socklen_t len = sizeof(int);
	int error = 0;

	if (fd < 0)
		return -errno;
	if (connect(fd, address->ai_addr, address->ai_addrlen) && errno != EINPROGRESS)
		return -errno;
	deadline_begin(session->watch, &session->deadline, fd, session->config.timeout * 1000);
	while (poll(&ready, 1, -1) < 0 && errno == EINTR)
		continue;
	if (deadline_end(session->watch, &session->deadline))
		return -ETIMEDOUT;
	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) || fcntl(fd, F_SETFL, 0))
		return -errno;
	if (error)
		return -error;
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	session->fd = keel_take_fd(fd);
	return 0;
}

static int socket_connect(struct session *session, const struct directory_server *server)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };
	struct addrinfo *addresses;
	int ret = getaddrinfo(server->host, server->port, &hints, &addresses);

	if (ret)
		return session_fail(session, "cannot resolve %s: %s", server->host, gai_strerror(ret));
	for (const struct addrinfo *address = addresses; address; address = address->ai_next) {
		ret = address_connect(session, address);
		if (!ret)
			break;
	}
	freeaddrinfo(addresses);
	return ret ? session_fail(session, "cannot connect: %s", strerror(-ret)) : 0;
}

static bool library_uses_gnutls(void)
{
	char *package = NULL;
	bool is_gnutls;

	ldap_get_option(NULL, LDAP_OPT_X_TLS_PACKAGE, (void *)&package);
	is_gnutls = package && !strcmp(package, "GnuTLS");
	ldap_memfree(package);
	return is_gnutls;
}

/* ldap.conf and the environment set defaults for all of these. */
static bool options_set(LDAP *ldap, const char *ca_file)
{
	static const struct {
		int option, value;
	} numbers[] = {
		{ LDAP_OPT_PROTOCOL_VERSION, LDAP_VERSION3 },
		{ LDAP_OPT_DEREF, LDAP_DEREF_NEVER },
		{ LDAP_OPT_TIMELIMIT, LDAP_NO_LIMIT },
		{ LDAP_OPT_X_TLS_REQUIRE_CERT, LDAP_OPT_X_TLS_HARD },
		{ LDAP_OPT_X_TLS_PROTOCOL_MIN, LDAP_OPT_X_TLS_PROTOCOL_TLS1_2 },
	};
	/* With a network timeout, libldap spins during a handshake. */
	static const struct timeval none = { .tv_sec = -1 };
	int failed = 0;

	for (size_t i = 0; i < KEEL_COUNT(numbers); i++)
		failed |= ldap_set_option(ldap, numbers[i].option, &numbers[i].value);
	failed |= ldap_set_option(ldap, LDAP_OPT_NETWORK_TIMEOUT, &none);
	failed |= ldap_set_option(ldap, LDAP_OPT_TIMEOUT, &none);
	/* A referral would lead to a server that the operator has not named. */
	failed |= ldap_set_option(ldap, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
	failed |= ldap_set_option(ldap, LDAP_OPT_RESTART, LDAP_OPT_ON);
	failed |= ldap_set_option(ldap, LDAP_OPT_X_TLS_CACERTFILE, ca_file);
	/* With GnuTLS, libldap ignores LDAP_OPT_X_TLS_PROTOCOL_MIN. */
	if (library_uses_gnutls())
		failed |= ldap_set_option(ldap, LDAP_OPT_X_TLS_CIPHER_SUITE,
					  "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2");
	return !failed;
}

static int handle_open(struct session *session, const struct directory_server *server)
{
	/* The first context initializes libldap's TLS without a lock. */
	static pthread_mutex_t context_lock = PTHREAD_MUTEX_INITIALIZER;
	const char *ca_file = session->config.ca_file;
	KEEL_AUTO_CLOSE int fd = fcntl(session->fd, F_DUPFD_CLOEXEC, 0);
	int result;

	if (fd < 0)
		return session_fail(session, "cannot connect: %s", strerror(errno));
	result = ldap_init_fd(fd, LDAP_PROTO_TCP, server->url, &session->ldap);
	if (result)
		return session_fail(session, "cannot connect: %s", ldap_err2string(result));
	(void)keel_take_fd(fd);
	if (!options_set(session->ldap, ca_file))
		return session_fail(session, "libldap refuses an option for TLS");
	pthread_mutex_lock(&context_lock);
	result = ldap_set_option(session->ldap, LDAP_OPT_X_TLS_NEWCTX, &(int){ 0 });
	pthread_mutex_unlock(&context_lock);
	return result ? session_fail(session, "cannot load directory.ca_file %s: it must have PEM certificates",
				     ca_file)
		      : 0;
}

static int tls_start(struct session *session, const struct directory_server *server)
{
	int result;

	request_begin(session);
	if (server->implicit_tls)
		result = ldap_install_tls(session->ldap);
	else
		result = ldap_start_tls_s(session->ldap, NULL, NULL);
	request_end(session);
	if (!result)
		return 0;
	if (session->timed_out || result != LDAP_CONNECT_ERROR)
		return request_fail(session, server->implicit_tls ? "TLS" : "StartTLS", result);
	/* libldap does not report which of these is the cause. */
	return session_fail(
		session,
		"TLS failed: the server must offer TLS 1.2 or later, and have a current certificate for %s from a CA in %s "
		"(directory.ca_file)",
		server->host, session->config.ca_file);
}

void session_library_init(void)
{
	int version;

	ldap_get_option(NULL, LDAP_OPT_PROTOCOL_VERSION, &version);
}

int session_open(struct session *session)
{
	const struct directory_config *config = &session->config;
	const struct directory_server *server = &config->servers[session->server];
	int ret;

	session->fd = -1;
	session->is_broken = true;
	if (!*config->base)
		return session_fail(session, "directory.base is not set");
	/* A server would treat that as an anonymous bind (RFC 4513 5.1.2). */
	if (*config->bind_dn && !*config->bind_password)
		return session_fail(session, "directory.bind_dn is set, but directory.bind_password is not");
	if (access(config->ca_file, R_OK))
		return session_fail(session, "cannot read directory.ca_file %s: %s", config->ca_file, strerror(errno));
	ret = socket_connect(session, server);
	if (!ret)
		ret = handle_open(session, server);
	if (!ret)
		ret = tls_start(session, server);
	session->is_broken = ret != 0;
	return ret;
}

void session_free(struct session **at)
{
	struct session *session = keel_take(*at);

	if (!session)
		return;
	/* The goodbye must not wait for the server. */
	if (session->fd >= 0)
		shutdown(session->fd, session->is_broken ? SHUT_RDWR : SHUT_RD);
	if (session->ldap)
		ldap_unbind_ext(session->ldap, NULL, NULL);
	keel_close_at(&session->fd);
	password_wipe(session->config.bind_password, sizeof(session->config.bind_password));
	free(session);
}

/* ---- requests ---- */

static int bind_request(struct session *session, const char *dn, const char *password)
{
	struct berval credentials = { strlen(password), (char *)password };
	int result;

	request_begin(session);
	result = ldap_sasl_bind_s(session->ldap, dn, LDAP_SASL_SIMPLE, &credentials, NULL, NULL, NULL);
	request_end(session);
	return result;
}

int session_bind(struct session *session, const char *dn, const char *password)
{
	const int result = bind_request(session, dn, password);

	session->may_search = false;
	switch (result) {
	case LDAP_SUCCESS:
		return 0;
	case LDAP_INVALID_CREDENTIALS:
	case LDAP_INAPPROPRIATE_AUTH:   /* the entry has no password */
	case LDAP_CONSTRAINT_VIOLATION: /* these two: it is locked */
	case LDAP_UNWILLING_TO_PERFORM:
		return -EACCES;
	default:
		return request_fail(session, "bind as the user", result);
	}
}

static int searcher_bind(struct session *session)
{
	const struct directory_config *config = &session->config;
	int result;

	if (session->may_search)
		return 0;
	result = bind_request(session, config->bind_dn, *config->bind_dn ? config->bind_password : "");
	session->may_search = !result;
	if (!result)
		return 0;
	session->is_broken = true;
	return request_fail(session, "bind", result);
}

static void message_free(LDAPMessage **message)
{
	ldap_msgfree(*message);
}

/* Replaces the cookie with that of the next page. It is empty after the last, and if the server does not page. */
static int cookie_read(struct session *session, LDAPMessage *page, struct berval *cookie)
{
	LDAPControl **controls = NULL, *control;
	int result = ldap_parse_result(session->ldap, page, NULL, NULL, NULL, NULL, &controls, 0);
	ber_int_t estimate;

	ber_memfree(cookie->bv_val);
	*cookie = (struct berval){ 0 };
	control = result ? NULL : ldap_control_find(LDAP_CONTROL_PAGEDRESULTS, controls, NULL);
	if (control)
		result = ldap_parse_pageresponse_control(session->ldap, control, &estimate, cookie);
	ldap_controls_free(controls);
	return result ? request_fail(session, "search", result) : 0;
}

static int referrals_read(struct session *session, const struct session_search *search, LDAPMessage *page)
{
	int ret = 0;

	for (LDAPMessage *at = ldap_first_reference(session->ldap, page); !ret && at;
	     at = ldap_next_reference(session->ldap, at)) {
		char **urls = NULL;

		if (!ldap_parse_reference(session->ldap, at, &urls, NULL, 0) && urls && *urls)
			ret = search->refer(*urls, search->arg);
		ber_memvfree((void **)urls);
	}
	return ret;
}

/* Returns -E2BIG if the server may accept a smaller first page. */
static int page_read(struct session *session, const struct session_search *search, struct berval *cookie)
{
	const int entries = PAGE_ENTRIES >> session->page_halvings;
	KEEL_CLEANUP(message_free) LDAPMessage *page = NULL;
	LDAPControl *controls[] = { NULL, NULL };
	int result = search->limit ? 0 : ldap_create_page_control(session->ldap, entries, cookie, 0, controls);

	if (result)
		return request_fail(session, "search", result);
	request_begin(session);
	result = ldap_search_ext_s(session->ldap, search->base, search->scope, search->filter,
				   (char **)search->attributes, 0, *controls ? controls : NULL, NULL, NULL,
				   search->limit, &page);
	request_end(session);
	ldap_control_free(*controls);
	if (result == LDAP_SIZELIMIT_EXCEEDED && search->limit &&
	    ldap_count_entries(session->ldap, page) == search->limit)
		result = LDAP_SUCCESS;
	if (result == LDAP_ADMINLIMIT_EXCEEDED && !search->limit && !cookie->bv_len &&
	    session->page_halvings < PAGE_HALVINGS_MAX)
		return -E2BIG;
	/* The other searches are a synchronization's, which may fail while logins work. */
	if (search->limit && search->base == session->config.base)
		session->is_broken |= result_stops_logins(result);
	if (result)
		return request_fail(session, "search", result);
	for (LDAPMessage *at = ldap_first_entry(session->ldap, page); at; at = ldap_next_entry(session->ldap, at)) {
		const int ret = search->visit(session, at, search->arg);

		if (ret)
			return ret;
	}
	if (search->refer && referrals_read(session, search, page))
		return -ENOMEM;
	return search->limit ? 0 : cookie_read(session, page, cookie);
}

int session_search(struct session *session, const struct session_search *search)
{
	struct berval cookie = { 0 };
	int ret = searcher_bind(session);

	for (unsigned pages = 1; !ret; pages++) {
		ret = page_read(session, search, &cookie);
		while (ret == -E2BIG) {
			session->page_halvings++;
			ret = page_read(session, search, &cookie);
		}
		if (ret || !cookie.bv_len)
			break;
		if (pages == PAGES_MAX)
			ret = session_fail(session, "search: more than %d pages", PAGES_MAX);
	}
	ber_memfree(cookie.bv_val);
	return ret;
}
