// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/sync/link.h"

#include <ctype.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <event2/listener.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/log.h"
#include "tools/nat64ctl/sync/address.h"
#include "tools/nat64ctl/text.h"

#define PSK_IDENTITY "osnc-nat64-sync"
#define KEY_LENGTH_MIN 32
#define KEY_REMEDY "(umask 077; openssl rand -hex 32 >FILE)"
#define HANDSHAKES_MAX 16
#define SILENCE_SECONDS 15
#define INPUT_MAX (1 << 20)

struct sync_frame_header {
	uint16_t type, length; /* big-endian */
};

struct sync_link {
	struct sync_link_options options;
	struct event_base *base;
	struct keel_endpoint endpoint;
	SSL_CTX *tls;
	unsigned char key[SHA256_DIGEST_LENGTH];
	struct evconnlistener *listener;
	/* A new handshake replaces the oldest. Only an authenticated one replaces the connection. */
	struct bufferevent *handshakes[HANDSHAKES_MAX];
	unsigned next_handshake;
	struct bufferevent *connection;
	bool frame_lost;
	char failure[160];
	struct keel_log_limit log_limit;
};

/* ---- key and TLS ------------------------------------------------------------------------------ */

static int sync_key_load(const char *path, unsigned char key[SHA256_DIGEST_LENGTH], struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_wipe) struct keel_buffer text = { 0 };
	size_t length = 0;
	struct stat status;
	int ret = text_read(path, &text, error);

	if (ret) {
		keel_buffer_puts(error, "; create the key with " KEY_REMEDY " and copy it to the peer");
		return ret;
	}
	if (!stat(path, &status) && S_ISREG(status.st_mode) && status.st_mode & S_IRWXO) {
		keel_buffer_printf(error, "key file %s is accessible to all users: chmod 600 %s", path, path);
		return -EPERM;
	}
	for (size_t i = 0; i < text.len; i++)
		if (!isspace(text.data[i]))
			text.data[length++] = text.data[i];
	if (length < KEY_LENGTH_MIN) {
		keel_buffer_printf(error, "key file %s has %zu characters, fewer than %d: create it with " KEY_REMEDY,
				   path, length, KEY_LENGTH_MIN);
		return -EINVAL;
	}
	SHA256(text.data, length, key);
	return 0;
}

static unsigned sync_psk_server(SSL *ssl, const char *identity, unsigned char *psk, unsigned psk_max)
{
	const struct sync_link *link = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));

	if (!identity || strcmp(identity, PSK_IDENTITY) != 0 || psk_max < sizeof(link->key))
		return 0;
	memcpy(psk, link->key, sizeof(link->key));
	return sizeof(link->key);
}

static unsigned sync_psk_client(SSL *ssl, const char *hint, char *identity, unsigned identity_max, unsigned char *psk,
				unsigned psk_max)
{
	snprintf(identity, identity_max, "%s", PSK_IDENTITY);
	return sync_psk_server(ssl, identity, psk, psk_max);
}

/* Each router has one TLS role, so its own handshake cannot be reflected back to it (RFC 9257 section 8). */
static SSL_CTX *sync_tls_new(struct sync_link *link)
{
	SSL_CTX *tls = SSL_CTX_new(link->options.listens ? TLS_server_method() : TLS_client_method());

	if (!tls || !SSL_CTX_set_min_proto_version(tls, TLS1_3_VERSION) ||
	    !SSL_CTX_set_ciphersuites(tls, "TLS_AES_128_GCM_SHA256") || !SSL_CTX_set_num_tickets(tls, 0)) {
		SSL_CTX_free(tls);
		return NULL;
	}
	SSL_CTX_set_app_data(tls, link);
	SSL_CTX_set_options(tls, SSL_OP_IGNORE_UNEXPECTED_EOF);
	if (link->options.listens) {
		SSL_CTX_set_psk_server_callback(tls, sync_psk_server);
	} else {
		SSL_CTX_set_psk_client_callback(tls, sync_psk_client);
		/* The trust store is empty: a server that presents a certificate instead of the key fails. */
		SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, NULL);
	}
	return tls;
}

/* ---- the connection --------------------------------------------------------------------------- */

static const char *sync_stream_failure(struct bufferevent *stream, short what, bool in_handshake)
{
	const int cause = errno;
	unsigned long tls_error;

	if (what & BEV_EVENT_TIMEOUT)
		return "no answer from the peer";
	while ((tls_error = bufferevent_get_openssl_error(stream)))
		if (ERR_GET_LIB(tls_error) == ERR_LIB_SSL)
			return in_handshake
				       ? "TLS authentication failed: both routers must start with the same key file"
				       : "TLS error";
	return what & BEV_EVENT_EOF || !cause ? "closed by the peer" : strerror(cause);
}

static void sync_link_note_failure(struct sync_link *link, const char *reason)
{
	if (strcmp(link->failure, reason) != 0)
		keel_log_limited(&link->log_limit, KEEL_LOG_WARNING, "no connection to the peer", "address",
				 link->options.address, "reason", reason, NULL);
	snprintf(link->failure, sizeof(link->failure), "%s", reason);
}

void sync_link_drop(struct sync_link *link, const char *reason)
{
	if (!link->connection)
		return;
	sync_link_note_failure(link, reason);
	bufferevent_free(keel_take(link->connection));
	link->options.on_down(link->options.arg);
}

static void sync_connection_read(struct bufferevent *stream, void *arg)
{
	struct evbuffer *input = bufferevent_get_input(stream);
	uint64_t payload[SYNC_FRAME_MAX / sizeof(uint64_t)];
	struct sync_frame_header header;
	struct sync_link *link = arg;
	const char *reason = NULL;

	while (!reason && evbuffer_copyout(input, &header, sizeof(header)) == sizeof(header)) {
		const size_t length = ntohs(header.length);

		if (length > sizeof(payload)) {
			reason = "the peer sent an oversized frame";
			break;
		}
		if (evbuffer_get_length(input) < sizeof(header) + length)
			break;
		evbuffer_drain(input, sizeof(header));
		evbuffer_remove(input, payload, length);
		reason = link->options.on_frame(ntohs(header.type), payload, length, link->options.arg);
	}
	if (reason)
		sync_link_drop(link, reason);
}

static void sync_connection_event(struct bufferevent *stream, short what, void *arg)
{
	sync_link_drop(arg, sync_stream_failure(stream, what, false));
}

void sync_link_send(struct sync_link *link, uint16_t type, const void *payload, size_t length)
{
	const struct sync_frame_header header = { htons(type), htons((uint16_t)length) };
	uint8_t frame[sizeof(header) + SYNC_FRAME_MAX];

	if (!link->connection || link->frame_lost)
		return;
	memcpy(frame, &header, sizeof(header));
	if (length)
		memcpy(frame + sizeof(header), payload, length);
	link->frame_lost = bufferevent_write(link->connection, frame, sizeof(header) + length) != 0;
}

size_t sync_link_backlog(const struct sync_link *link)
{
	return link->connection ? evbuffer_get_length(bufferevent_get_output(link->connection)) : 0;
}

const char *sync_link_failure(const struct sync_link *link)
{
	return link->failure;
}

/* ---- handshakes ------------------------------------------------------------------------------- */

static void sync_handshake_event(struct bufferevent *stream, short what, void *arg)
{
	const bool authenticated = what & BEV_EVENT_CONNECTED &&
				   SSL_session_reused(bufferevent_openssl_get_ssl(stream));
	struct sync_link *link = arg;
	const int on = 1;

	for (size_t i = 0; i < HANDSHAKES_MAX; i++)
		if (link->handshakes[i] == stream)
			link->handshakes[i] = NULL;
	if (!authenticated) {
		if (!link->connection)
			sync_link_note_failure(link, sync_stream_failure(stream, what, true));
		bufferevent_free(stream);
		return;
	}
	sync_link_drop(link, "the peer has connected again");
	link->connection = stream;
	link->frame_lost = false;
	link->failure[0] = '\0';
	setsockopt(bufferevent_getfd(stream), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	bufferevent_setwatermark(stream, EV_READ, 0, INPUT_MAX);
	bufferevent_setcb(stream, sync_connection_read, NULL, sync_connection_event, link);
	link->options.on_up(link->options.arg);
	sync_connection_read(stream, link); /* data may have arrived with the end of the handshake */
}

/* Takes fd over. */
static void sync_handshake_start(struct sync_link *link, int fd)
{
	const struct timeval silence = { .tv_sec = SILENCE_SECONDS };
	struct bufferevent **slot = &link->handshakes[link->next_handshake];
	SSL *ssl = SSL_new(link->tls);

	if (link->options.listens)
		link->next_handshake = (link->next_handshake + 1) % HANDSHAKES_MAX;
	if (*slot)
		bufferevent_free(*slot);
	*slot = ssl ? bufferevent_openssl_socket_new(link->base, fd, ssl,
						     link->options.listens ? BUFFEREVENT_SSL_ACCEPTING
									   : BUFFEREVENT_SSL_CONNECTING,
						     BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS)
		    : NULL;
	if (!*slot) {
		close(fd);
		return;
	}
	bufferevent_setcb(*slot, NULL, NULL, sync_handshake_event, link);
	bufferevent_set_timeouts(*slot, &silence, &silence);
	bufferevent_enable(*slot, EV_READ | EV_WRITE);
}

static void sync_link_accept(struct evconnlistener *listener, int fd, struct sockaddr *from, int length, void *arg)
{
	sync_handshake_start(arg, fd);
}

static void sync_link_connect(struct sync_link *link)
{
	KEEL_AUTO_CLOSE int fd =
		socket(link->endpoint.address.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 || (connect(fd, &link->endpoint.address.any, link->endpoint.len) && errno != EINPROGRESS))
		sync_link_note_failure(link, strerror(errno));
	else
		sync_handshake_start(link, keel_take_fd(fd));
}

void sync_link_tick(struct sync_link *link)
{
	if (link->frame_lost)
		sync_link_drop(link, "out of memory for the send queue");
	if (!link->options.listens && !link->connection && !link->handshakes[0])
		sync_link_connect(link);
}

static int sync_link_listen(struct sync_link *link, struct keel_buffer *error)
{
	const struct sockaddr *address = &link->endpoint.address.any;
	unsigned flags = LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC | LEV_OPT_REUSEABLE;
	int code;

	if (address->sa_family == AF_INET6)
		flags |= LEV_OPT_BIND_IPV6ONLY;
	link->listener = evconnlistener_new_bind(link->base, sync_link_accept, link, flags, -1, address,
						 (int)link->endpoint.len);
	if (link->listener)
		return 0;
	code = errno;
	keel_buffer_printf(error, "cannot listen on %s: %s", link->options.address, strerror(code));
	if (code == EADDRNOTAVAIL)
		keel_buffer_puts(error, ": this machine does not have that address");
	return -code;
}

int sync_link_open(struct event_base *base, const struct sync_link_options *options, struct sync_link **out,
		   struct keel_buffer *error)
{
	struct sync_link *link = calloc(1, sizeof(*link));
	int ret;

	*out = link;
	if (!link)
		return -ENOMEM;
	link->options = *options;
	link->base = base;
	link->log_limit = (struct keel_log_limit){ .burst = 10, .interval = 60 };
	ret = sync_address_parse(options->address, &link->endpoint, error);
	if (ret)
		return ret;
	ret = sync_key_load(options->key_path, link->key, error);
	if (ret)
		return ret;
	link->tls = sync_tls_new(link);
	if (!link->tls) {
		keel_buffer_puts(error, "cannot set up TLS 1.3 with TLS_AES_128_GCM_SHA256");
		return -EIO;
	}
	return options->listens ? sync_link_listen(link, error) : 0;
}

void sync_link_free(struct sync_link *link)
{
	if (!link)
		return;
	for (size_t i = 0; i < HANDSHAKES_MAX; i++)
		if (link->handshakes[i])
			bufferevent_free(link->handshakes[i]);
	if (link->connection)
		bufferevent_free(link->connection);
	if (link->listener)
		evconnlistener_free(link->listener);
	SSL_CTX_free(link->tls);
	OPENSSL_cleanse(link->key, sizeof(link->key));
	free(link);
}
