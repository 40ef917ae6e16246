// SPDX-License-Identifier: GPL-2.0-or-later
/* Certificates, and what a client concludes from a handshake with a server on loopback. */
#include <check.h>
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/cluster/transport/stream.h"
#include "tools/lib/keel/endpoint.h"

#define DAY ((time_t)86400)
#define TIMEOUT_MS 60000
#define PIN_SIZE 16
#define CLIENT_ID 1
#define SERVER_ID 7

static struct peer_credentials client, server;
static struct peer_stream dialed, accepted;

static void cluster_found(struct peer_credentials *credentials, uint64_t id, time_t founded)
{
	ck_assert(!peer_credentials_create_ca(credentials, founded));
	ck_assert(!peer_credentials_create_key(credentials));
	ck_assert(!peer_credentials_issue(credentials, id, time(NULL)));
}

static void pem_copy(struct peer_credentials *to, const struct peer_credentials *from, enum peer_pem which)
{
	struct keel_buffer text = { 0 };

	ck_assert(!peer_credentials_encode(from, which, &text));
	ck_assert(!peer_credentials_decode(to, which, text.data, text.len));
	keel_buffer_free(&text);
}

static void server_join(time_t issued)
{
	pem_copy(&server, &client, PEER_PEM_CA);
	pem_copy(&server, &client, PEER_PEM_CA_KEY);
	ck_assert(!peer_credentials_create_key(&server));
	ck_assert(!peer_credentials_issue(&server, SERVER_ID, issued));
}

/* A certificate of another CA, presented with this cluster's CA certificate, which is public. */
static void server_impersonate(void)
{
	cluster_found(&server, SERVER_ID, time(NULL));
	X509_free(server.ca);
	server.ca = X509_dup(client.ca);
}

static void *server_main(void *listener)
{
	SSL_CTX *context = peer_context_new(&server);
	const int fd = accept4(*(int *)listener, NULL, NULL, SOCK_NONBLOCK);

	ck_assert_ptr_nonnull(context);
	ck_assert_msg(!peer_stream_accept(&accepted, context, fd), "%s", accepted.error);
	SSL_CTX_free(context);
	return NULL;
}

/* Without credentials the client is a node that joins. */
static void streams_connect(const struct peer_credentials *credentials)
{
	const struct sockaddr_in local = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	SSL_CTX *context = peer_context_new(credentials);
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	char address[PEER_ADDRESS_SIZE];
	pthread_t thread;

	ck_assert(!bind(listener, (const struct sockaddr *)&local, sizeof(local)) && !listen(listener, 1));
	snprintf(address, sizeof(address), "127.0.0.1:%u", keel_endpoint_port(listener));
	ck_assert(!pthread_create(&thread, NULL, server_main, &listener));
	ck_assert_msg(!peer_stream_connect(&dialed, context, address, PEER_SERVICE_JOIN), "%s", dialed.error);
	pthread_join(thread, NULL);
	SSL_CTX_free(context);
	close(listener);
}

static void assert_refused(struct peer_stream *stream, const char *why)
{
	uint8_t key[PEER_DIGEST_SIZE];
	uint64_t id;

	ck_assert_int_eq(peer_stream_identify(stream, &id, key), -EACCES);
	ck_assert_msg(strstr(stream->error, why), "%s", stream->error);
}

static void assert_identified(struct peer_stream *stream, const struct peer_credentials *peer, uint64_t peer_id)
{
	uint8_t key[PEER_DIGEST_SIZE], expected[PEER_DIGEST_SIZE];
	uint64_t id;

	ck_assert_msg(!peer_stream_identify(stream, &id, key), "%s", stream->error);
	ck_assert_uint_eq(id, peer_id);
	ck_assert(peer_key_digest(peer->key, expected));
	ck_assert_mem_eq(key, expected, sizeof(key));
}

static int pin_check(void)
{
	uint8_t pin[PEER_DIGEST_SIZE];

	ck_assert(peer_key_digest(client.ca_key, pin));
	return peer_stream_check_pin(&dialed, pin, PIN_SIZE);
}

static void fixture_init(void)
{
	peer_stream_init(&dialed, -1, TIMEOUT_MS);
	peer_stream_init(&accepted, -1, TIMEOUT_MS);
	cluster_found(&client, CLIENT_ID, time(NULL));
}

static void fixture_exit(void)
{
	peer_stream_close(&dialed);
	peer_stream_close(&accepted);
	peer_credentials_free(&client);
	peer_credentials_free(&server);
}

START_TEST(members_identify_each_other)
{
	server_join(time(NULL));
	streams_connect(&client);
	assert_identified(&dialed, &server, SERVER_ID);
	assert_identified(&accepted, &client, CLIENT_ID);
}
END_TEST

START_TEST(other_cluster_is_refused)
{
	cluster_found(&server, SERVER_ID, time(NULL));
	streams_connect(&client);
	assert_refused(&dialed, "another cluster");
	assert_refused(&accepted, "another cluster");
	ck_assert_int_eq(pin_check(), -EACCES);
}
END_TEST

START_TEST(pin_accepts_a_member)
{
	server_join(time(NULL));
	streams_connect(NULL);
	ck_assert_int_eq(pin_check(), 0);
	assert_refused(&accepted, "no certificate");
}
END_TEST

START_TEST(pin_needs_the_signature_of_its_ca)
{
	server_impersonate();
	streams_connect(NULL);
	ck_assert_int_eq(pin_check(), -EACCES);
}
END_TEST

START_TEST(dates_of_a_node_count)
{
	server_join(time(NULL) + (_i ? 2 : -PEER_CERTIFICATE_DAYS - 1) * DAY);
	streams_connect(&client);
	assert_refused(&dialed, _i ? "not yet valid; compare the clocks" : "expired; compare the clocks");
	ck_assert(peer_credentials_need_renewal(&server, time(NULL)));
	ck_assert(!peer_credentials_need_renewal(&client, time(NULL)));
}
END_TEST

/* Release 0.2.0 dated the CA by the founder's clock. */
START_TEST(dates_of_the_ca_do_not_count)
{
	ck_assert(X509_gmtime_adj(X509_getm_notBefore(client.ca), 3 * DAY));
	ck_assert(X509_sign(client.ca, client.ca_key, EVP_sha256()));
	server_join(time(NULL));
	streams_connect(&client);
	assert_identified(&dialed, &server, SERVER_ID);
}
END_TEST

/* Release 0.2.0 checks the dates of the CA. */
START_TEST(new_ca_is_valid_before_its_founding)
{
	cluster_found(&server, SERVER_ID, time(NULL) + 365 * DAY);
	ck_assert_int_lt(X509_cmp_current_time(X509_get0_notBefore(server.ca)), 0);
}
END_TEST

START_TEST(refusal_arrives_as_printable_text)
{
	struct keel_buffer frame = { 0 };

	server_join(time(NULL));
	streams_connect(&client);
	ck_assert(!peer_stream_send(&accepted, PEER_REFUSAL, _i ? "\1a\033b" : "\0a\033b", 4));
	ck_assert_int_eq(peer_stream_receive(&dialed, PEER_HELLO, &frame), _i ? -EIDRM : -EACCES);
	ck_assert_str_eq(dialed.error, "a?b");
	keel_buffer_free(&frame);
}
END_TEST

START_TEST(unexpected_frame_is_refused)
{
	struct keel_buffer frame = { 0 };

	server_join(time(NULL));
	streams_connect(&client);
	ck_assert(!peer_stream_send(&accepted, PEER_PEM, "x", 1));
	ck_assert_int_eq(peer_stream_receive(&dialed, PEER_HELLO, &frame), -EPROTO);
	keel_buffer_free(&frame);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("peer_stream");
	TCase *tc = tcase_create("stream");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, fixture_init, fixture_exit);
	tcase_add_test(tc, members_identify_each_other);
	tcase_add_test(tc, other_cluster_is_refused);
	tcase_add_test(tc, pin_accepts_a_member);
	tcase_add_test(tc, pin_needs_the_signature_of_its_ca);
	tcase_add_loop_test(tc, dates_of_a_node_count, 0, 2);
	tcase_add_test(tc, dates_of_the_ca_do_not_count);
	tcase_add_test(tc, new_ca_is_valid_before_its_founding);
	tcase_add_loop_test(tc, refusal_arrives_as_printable_text, 0, 2);
	tcase_add_test(tc, unexpected_frame_is_refused);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
