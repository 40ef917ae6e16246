// SPDX-License-Identifier: GPL-2.0-or-later
/* Signed programs for the self-test. libbpf and the UAPI headers may be older than signatures, so this calls bpf(2). */
#include <bpf/bpf.h>
#include <errno.h>
#include <linux/keyctl.h>
#include <openssl/cms.h>
#include <openssl/rsa.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "daemons/policyd/trial.h"
#include "tools/lib/keel/cleanup.h"

#define KEY_BITS 2048
#define KEY_PRIMES 3  /* found several times faster than two */
#define ATTR_SIZE 168 /* of union bpf_attr in Linux 7.3 */
#define LOADER_LENGTH 12

/* The newer members of union bpf_attr, at their offsets. */
union signed_attr {
	uint8_t bytes[ATTR_SIZE];
	union bpf_attr base;
	struct {
		uint8_t earlier[80];
		uint64_t excl_prog_hash;
		uint32_t excl_prog_hash_size;
	} map;
	struct {
		uint8_t earlier[148];
		uint32_t fd_array_cnt;
		uint64_t signature;
		uint32_t signature_size;
		int32_t keyring_id;
	} program;
};

static const struct bpf_insn program_text[] = {
	{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .imm = 0x6f736e63 }, /* no policy lists the digest of this */
	{ .code = BPF_JMP | BPF_EXIT },
};

/* The contents of the loader's map. */
struct payload {
	union bpf_attr attr;
	struct bpf_insn text[KEEL_COUNT(program_text)];
	char license[8];
};

/* In the order in which the kernel verifies them. */
struct loader {
	struct bpf_insn text[LOADER_LENGTH];
	struct payload payload;
};

static struct {
	EVP_PKEY *key;
	X509 *certificate;
	bool is_ready;
} signer;

/* RSA, as every kernel that verifies signatures has it built in. */
static EVP_PKEY *key_generate(void)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_id(EVP_PKEY_RSA, NULL);
	EVP_PKEY *key = NULL;

	if (context && EVP_PKEY_keygen_init(context) > 0) {
		EVP_PKEY_CTX_set_rsa_keygen_bits(context, KEY_BITS);
		EVP_PKEY_CTX_set_rsa_keygen_primes(context, KEY_PRIMES);
		EVP_PKEY_keygen(context, &key);
	}
	EVP_PKEY_CTX_free(context);
	return key;
}

/* The certificate goes into the child's own keyring, which no policy trusts. */
static int signer_init(void)
{
	unsigned char *der = NULL;
	X509_NAME *name;
	int size, ret = 0;

	signer.key = key_generate();
	signer.certificate = X509_new();
	if (!signer.key || !signer.certificate)
		return -ENOKEY;
	name = X509_get_subject_name(signer.certificate);
	X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)"selftest", -1, -1, 0);
	X509_set_issuer_name(signer.certificate, name);
	X509_gmtime_adj(X509_getm_notBefore(signer.certificate), 0);
	X509_gmtime_adj(X509_getm_notAfter(signer.certificate), 0);
	X509_set_pubkey(signer.certificate, signer.key);
	if (!X509_sign(signer.certificate, signer.key, EVP_sha256()))
		return -ENOKEY;
	size = i2d_X509(signer.certificate, &der);
	if (size < 0)
		return -ENOKEY;
	if (syscall(SYS_add_key, "asymmetric", "selftest", der, (size_t)size, KEY_SPEC_THREAD_KEYRING) < 0)
		ret = -errno;
	OPENSSL_free(der);
	signer.is_ready = !ret;
	return ret;
}

/* Returns the size of the new *@der, or -errno. */
static int signature_create(const void *data, size_t size, unsigned char **der)
{
	const unsigned flags = CMS_BINARY | CMS_DETACHED | CMS_NOATTR | CMS_NOCERTS;
	int ret = signer.is_ready ? 0 : signer_init();
	CMS_ContentInfo *message;
	BIO *input;

	if (ret)
		return ret;
	input = BIO_new_mem_buf(data, (int)size);
	if (!input)
		return -ENOMEM;
	message = CMS_sign(signer.certificate, signer.key, NULL, input, flags);
	if (message)
		ret = i2d_CMS_ContentInfo(message, der);
	CMS_ContentInfo_free(message);
	BIO_free(input);
	return ret > 0 ? ret : -ENOKEY;
}

static int command_run(int command, union signed_attr *attr)
{
	const int ret = (int)syscall(SYS_bpf, command, attr, sizeof(attr->bytes));

	return ret < 0 ? -errno : ret;
}

/* @data begins with the instructions. */
static int program_load(union signed_attr *attr, const void *data, size_t size)
{
	unsigned char *der = NULL;
	int ret = signature_create(data, size, &der);

	if (ret < 0)
		return ret;
	attr->base.insns = (uintptr_t)data;
	attr->base.license = (uintptr_t) "GPL";
	attr->program.signature = (uintptr_t)der;
	attr->program.signature_size = (uint32_t)ret;
	attr->program.keyring_id = KEY_SPEC_THREAD_KEYRING;
	ret = command_run(BPF_PROG_LOAD, attr);
	OPENSSL_free(der);
	return ret;
}

int trial_signature_load(void)
{
	union signed_attr attr = { .bytes = { 0 } };

	attr.base.prog_type = BPF_PROG_TYPE_XDP;
	attr.base.insn_cnt = KEEL_COUNT(program_text);
	return program_load(&attr, program_text, sizeof(program_text));
}

#define COPY(to, from) \
	{ \
		.code = BPF_ALU64 | BPF_MOV | BPF_X, .dst_reg = (to), .src_reg = (from) \
	}
#define CONSTANT(operation, to, value) \
	{ \
		.code = BPF_ALU64 | (operation) | BPF_K, .dst_reg = (to), .imm = (value) \
	}
#define STORE(member, from) \
	{ \
		.code = BPF_STX | BPF_MEM | BPF_DW, .dst_reg = BPF_REG_2, .src_reg = (from), \
		.off = offsetof(union bpf_attr, member) \
	}

/* Register 1 points to the caller's context, and register 2 to the payload. */
static void loader_init(struct loader *loader, bool is_covered)
{
	const struct bpf_insn text[LOADER_LENGTH] = {
		{ .code = BPF_LD | BPF_IMM | BPF_DW, .dst_reg = BPF_REG_2, .src_reg = BPF_PSEUDO_MAP_IDX_VALUE },
		{ 0 },
		COPY(BPF_REG_3, BPF_REG_2),
		CONSTANT(BPF_ADD, BPF_REG_3, offsetof(struct payload, license)),
		STORE(license, BPF_REG_3),
		COPY(BPF_REG_3, BPF_REG_2),
		CONSTANT(BPF_ADD, BPF_REG_3, offsetof(struct payload, text)),
		STORE(insns, is_covered ? BPF_REG_3 : BPF_REG_1),
		CONSTANT(BPF_MOV, BPF_REG_1, BPF_PROG_LOAD),
		CONSTANT(BPF_MOV, BPF_REG_3, sizeof(union bpf_attr)),
		{ .code = BPF_JMP | BPF_CALL, .imm = BPF_FUNC_sys_bpf },
		{ .code = BPF_JMP | BPF_EXIT },
	};

	memset(loader, 0, sizeof(*loader));
	memcpy(loader->text, text, sizeof(text));
	memcpy(loader->payload.text, program_text, sizeof(program_text));
	loader->payload.attr.prog_type = BPF_PROG_TYPE_XDP;
	loader->payload.attr.insn_cnt = KEEL_COUNT(program_text);
}

/* A signed map is frozen, and reserved for the program with one digest. Returns its descriptor or -errno. */
static int loader_create_map(const struct loader *loader)
{
	union signed_attr attr = { .bytes = { 0 } };
	uint8_t digest[SHA256_DIGEST_LENGTH];
	const uint32_t first = 0;
	int fd;

	SHA256((const uint8_t *)loader->text, sizeof(loader->text), digest);
	attr.base.map_type = BPF_MAP_TYPE_ARRAY;
	attr.base.key_size = sizeof(first);
	attr.base.value_size = sizeof(loader->payload);
	attr.base.max_entries = 1;
	attr.map.excl_prog_hash = (uintptr_t)digest;
	attr.map.excl_prog_hash_size = sizeof(digest);
	fd = command_run(BPF_MAP_CREATE, &attr);
	if (fd < 0)
		return fd;
	if (bpf_map_update_elem(fd, &first, &loader->payload, BPF_ANY) || bpf_map_freeze(fd))
		return -errno;
	return fd;
}

int trial_signature_run_loader(bool is_covered)
{
	struct bpf_insn context[KEEL_COUNT(program_text)];
	LIBBPF_OPTS(bpf_test_run_opts, run, .ctx_in = context, .ctx_size_in = sizeof(context));
	union signed_attr attr = { .bytes = { 0 } };
	struct loader loader;
	int map, program;

	memcpy(context, program_text, sizeof(context));
	loader_init(&loader, is_covered);
	map = loader_create_map(&loader);
	if (map < 0)
		return map;
	attr.base.prog_type = BPF_PROG_TYPE_SYSCALL;
	attr.base.prog_flags = BPF_F_SLEEPABLE;
	attr.base.insn_cnt = LOADER_LENGTH;
	attr.base.fd_array = (uintptr_t)&map;
	attr.program.fd_array_cnt = 1;
	program = program_load(&attr, &loader, sizeof(loader));
	if (program < 0)
		return program;
	if (bpf_prog_test_run_opts(program, &run))
		return -errno;
	return (int)run.retval;
}
