// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/module/image.h"

#include <elf.h>
#include <endian.h>
#include <errno.h>
#include <linux/bpf.h>
#include <lzma.h>
#include <openssl/cms.h>
#include <openssl/err.h>
#include <openssl/sha.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>

#include "kmod/include/uapi/linux/osnc_access.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define MODULE_NAME_OFFSET 24 /* in struct module of a 64-bit kernel */
#define SIGNATURE_MARKER "~Module signature appended~\n"
#define SIGNATURE_INFO_SIZE 12 /* struct module_signature, which ends with the length of the signature before it */
#define DAMAGED "the compressed data is damaged"
#define TOO_LARGE "larger than 256 MiB, the limit for hashing"

struct image {
	uint8_t *data;
	size_t size;
	Elf64_Ehdr header;
};

static const char *image_decompress(struct image *image)
{
	const bool xz = image->size > 6 && !memcmp(image->data, "\3757zXZ", 6);
	uint64_t memory = UINT64_MAX;
	size_t taken = 0, size = 0;
	uint8_t *plain;
	bool failed;

	if (!xz && (image->size < 4 || memcmp(image->data, "\x28\xb5\x2f\xfd", 4) != 0))
		return NULL;
	plain = malloc(OSNC_MODULE_SIZE_MAX);
	if (!plain)
		return strerror(ENOMEM);
	if (xz) {
		failed = lzma_stream_buffer_decode(&memory, LZMA_CONCATENATED, NULL, image->data, &taken, image->size,
						   plain, &size, OSNC_MODULE_SIZE_MAX) != LZMA_OK;
	} else {
		size = ZSTD_decompress(plain, OSNC_MODULE_SIZE_MAX, image->data, image->size);
		failed = ZSTD_isError(size);
	}
	free(image->data);
	image->data = plain;
	image->size = failed ? 0 : size;
	return failed ? DAMAGED ", or " TOO_LARGE : NULL;
}

/* zlib reads a file that is not in gzip format as it is. */
static const char *image_load(struct image *image, const char *path)
{
	gzFile file = gzopen(path, "re");
	int size, saved, status;

	if (!file)
		return strerror(errno);
	image->data = malloc(OSNC_MODULE_SIZE_MAX + 1);
	size = image->data ? gzread(file, image->data, OSNC_MODULE_SIZE_MAX + 1) : -1;
	saved = errno;
	gzerror(file, &status);
	gzclose(file);
	if (status != Z_OK && status != Z_ERRNO)
		return DAMAGED;
	if (size < 0)
		return strerror(saved);
	image->size = (size_t)size;
	return image->size > OSNC_MODULE_SIZE_MAX ? TOO_LARGE : image_decompress(image);
}

static bool image_read(const struct image *image, uint64_t offset, void *out, size_t size)
{
	if (!image->data || offset > image->size || size > image->size - offset)
		return false;
	memcpy(out, image->data + offset, size);
	return true;
}

static bool section_read(const struct image *image, uint64_t index, Elf64_Shdr *out)
{
	return image_read(image, image->header.e_shoff + index * sizeof(*out), out, sizeof(*out));
}

/* A string within a section, with '?' for bytes that a terminal could interpret. */
static json_t *section_string(const struct image *image, uint64_t index, uint64_t offset)
{
	Elf64_Shdr section;
	char text[512];
	size_t n = 0;

	if (!section_read(image, index, &section))
		return json_string("");
	for (; n < sizeof(text) && image_read(image, section.sh_offset + offset + n, &text[n], 1) && text[n]; n++)
		if (text[n] < ' ' || text[n] > '~')
			text[n] = '?';
	return json_stringn(text, n);
}

static void symbols_list_undefined(const struct image *image, const Elf64_Shdr *table, json_t *imports)
{
	Elf64_Sym symbol;

	for (uint64_t at = sizeof(symbol);
	     at < table->sh_size && image_read(image, table->sh_offset + at, &symbol, sizeof(symbol));
	     at += sizeof(symbol))
		if (symbol.st_shndx == SHN_UNDEF)
			json_array_append_new(imports, section_string(image, table->sh_link, symbol.st_name));
}

static void program_list_helpers(const struct image *image, const Elf64_Shdr *code, json_t *imports)
{
#define HELPER_NAME(name) "bpf_" #name
	static const char *const names[] = { __BPF_FUNC_MAPPER(HELPER_NAME) };
#undef HELPER_NAME
	struct bpf_insn insn;

	for (uint64_t at = 0; at < code->sh_size && image_read(image, code->sh_offset + at, &insn, sizeof(insn));
	     at += sizeof(insn)) {
		json_auto_t *name = NULL;
		size_t i = 0;

		if (insn.code != (BPF_JMP | BPF_CALL) || insn.src_reg)
			continue;
		name = (uint32_t)insn.imm < KEEL_COUNT(names) ? json_string(names[insn.imm])
							      : json_sprintf("helper_%d", insn.imm);
		while (i < json_array_size(imports) && !json_equal(name, json_array_get(imports, i)))
			i++;
		if (i == json_array_size(imports))
			json_array_append(imports, name);
	}
}

static void image_list_sections(const struct image *image, json_t *facts)
{
	json_t *imports = json_object_get(facts, "imports"), *programs = json_object_get(facts, "sections");
	Elf64_Shdr section;

	for (unsigned i = 1; i < image->header.e_shnum && section_read(image, i, &section); i++) {
		json_auto_t *name = section_string(image, image->header.e_shstrndx, section.sh_name);

		if (!name)
			continue;
		if (section.sh_type == SHT_SYMTAB)
			symbols_list_undefined(image, &section, imports);
		if (programs && section.sh_flags & SHF_EXECINSTR) {
			program_list_helpers(image, &section, imports);
			if (strcmp(json_string_value(name), ".text") != 0)
				json_array_append(programs, name);
		}
		if (section.sh_flags & SHF_ALLOC && !json_object_get(facts, "name") &&
		    !strcmp(json_string_value(name), ".gnu.linkonce.this_module"))
			json_object_set_new(facts, "name", section_string(image, i, MODULE_NAME_OFFSET));
	}
}

static bool image_has_signature(const struct image *image)
{
	char tail[sizeof(SIGNATURE_MARKER) - 1];

	return image_read(image, image->size - sizeof(tail), tail, sizeof(tail)) &&
	       !memcmp(tail, SIGNATURE_MARKER, sizeof(tail));
}

static void image_hash(const struct image *image, char hex[IMAGE_DIGEST_SIZE])
{
	uint8_t digest[SHA256_DIGEST_LENGTH];

	SHA256(image->data, image->size, digest);
	keel_hex_encode(digest, sizeof(digest), hex);
}

static const char *image_parse(struct image *image, json_t *facts)
{
	char hex[IMAGE_DIGEST_SIZE];
	bool bpf;

	if (!image_read(image, 0, &image->header, sizeof(image->header)) ||
	    memcmp(image->header.e_ident, ELFMAG, SELFMAG) != 0 || image->header.e_ident[EI_CLASS] != ELFCLASS64)
		return "not a 64-bit ELF file, plain or compressed with gzip, xz or zstd";
	bpf = image->header.e_machine == EM_BPF;
	image_hash(image, hex);
	json_object_update_new(facts, json_pack("{s:s, s:s, s:b, s:[]}", "kind", bpf ? "bpf" : "module", "digest", hex,
						"signature", image_has_signature(image), "imports"));
	if (bpf)
		json_object_set_new(facts, "sections", json_array());
	image_list_sections(image, facts);
	return bpf || json_object_get(facts, "name") ? NULL : "neither a kernel module nor a BPF object";
}

const char *image_describe(const char *path, json_t *facts)
{
	struct image image = { 0 };
	const char *failure = image_load(&image, path);

	if (!failure)
		failure = image_parse(&image, facts);
	free(image.data);
	return failure;
}

/* The certificate itself is trusted, so its chain and its dates do not matter; the kernel ignores the dates, too. */
static bool signature_verify(const uint8_t *data, size_t signed_size, size_t signature_size, X509 *certificate)
{
	const unsigned char *der = data + signed_size;
	CMS_ContentInfo *signature = d2i_CMS_ContentInfo(NULL, &der, (long)signature_size);
	BIO *content = BIO_new_mem_buf(data, (int)signed_size);
	STACK_OF(X509) *signers = sk_X509_new_null();
	bool valid = false;

	if (signature && content && signers && sk_X509_push(signers, certificate) && CMS_is_detached(signature) == 1)
		valid = CMS_verify(signature, signers, NULL, content, NULL,
				   CMS_BINARY | CMS_NOINTERN | CMS_NO_SIGNER_CERT_VERIFY) == 1;
	sk_X509_free(signers);
	BIO_free(content);
	CMS_ContentInfo_free(signature);
	ERR_clear_error();
	return valid;
}

static bool image_verify(const struct image *image, X509 *certificate)
{
	const size_t trailer = SIGNATURE_INFO_SIZE + sizeof(SIGNATURE_MARKER) - 1;
	uint32_t length;

	if (!image_has_signature(image) || image->size < trailer)
		return false;
	memcpy(&length, image->data + image->size - trailer + SIGNATURE_INFO_SIZE - sizeof(length), sizeof(length));
	length = be32toh(length);
	if (length >= image->size - trailer)
		return false;
	return signature_verify(image->data, image->size - trailer - length, length, certificate);
}

bool image_is_signed_by(const char *path, X509 *certificate, char digest[IMAGE_DIGEST_SIZE])
{
	struct image image = { 0 };
	const bool valid = !image_load(&image, path) && image_verify(&image, certificate);

	if (valid)
		image_hash(&image, digest);
	free(image.data);
	return valid;
}
