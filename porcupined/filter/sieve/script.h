/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A compiled script, and the state of the compiler. */
#ifndef PORCUPINED_FILTER_SIEVE_SCRIPT_H
#define PORCUPINED_FILTER_SIEVE_SCRIPT_H

#include "porcupined/filter/sieve/language.h"
#include "porcupined/filter/sieve/sieve.h"
#include "porcupined/filter/sieve/task.h"

#define SIEVE_NESTING_MAX 32 /* of blocks, and of tests */
#define SIEVE_CAPTURES 33    /* ${0} to ${32} */
#define SIEVE_VARIABLES_MAX 255
#define SIEVE_FLAGS_VARIABLE SIEVE_CAPTURES /* the internal one of RFC 5232 3; named variables follow it */

/* A variable reference, which takes up the bytes start..end of its string. */
struct sieve_reference {
	struct sieve_reference *next;
	uint32_t start, end;
	unsigned variable;
};

struct sieve_string {
	struct sieve_string *next; /* in its list */
	struct message_text text;
	struct sieve_reference *references; /* NULL: the text is constant */
	unsigned line;
	union {
		unsigned variable;               /* that the string names */
		const struct sieve_regex *regex; /* of a constant key */
	};
};

struct sieve_option {
	struct sieve_option *next;
	enum sieve_tag tag;
	struct sieve_string *strings;
	uint64_t number;
};

enum sieve_comparator { SIEVE_CASEMAP, SIEVE_OCTET, SIEVE_NUMERIC };
enum sieve_relation { SIEVE_LESS = 1, SIEVE_EQUAL = 2, SIEVE_GREATER = 4 };

/* A command or a test. */
struct sieve_node {
	uint8_t word, comparator, relation;
	unsigned line;
	uint64_t tags;
	uint64_t number;
	struct sieve_option *options;       /* the tags that have an argument */
	struct sieve_string *arguments[3];  /* an omitted one is NULL */
	struct sieve_string *keys;          /* the last argument */
	const struct sieve_keys *automaton; /* of the constant keys of a long :contains list */
	struct sieve_node *next, *tests, *block;
};

/* A variable that a script shares with others (RFC 6609 3.4). */
struct sieve_global {
	struct sieve_global *next;
	struct message_text name;
	unsigned variable;
};

struct sieve_script {
	struct keel_arena arena;
	struct sieve_node *commands;
	unsigned needs;
	unsigned variables; /* with the captures and the internal one */
	unsigned captures;  /* 1 + the highest that a string refers to */
	struct sieve_global *globals;
};

enum sieve_token {
	/* Punctuation is its own character. */
	SIEVE_TOKEN_END = 256,
	SIEVE_TOKEN_IDENTIFIER,
	SIEVE_TOKEN_TAG,
	SIEVE_TOKEN_NUMBER,
	SIEVE_TOKEN_STRING,
};

struct sieve_compiler {
	struct sieve_task task; /* its line is that of the token */
	struct sieve_script script;
	const uint8_t *at, *end; /* the source, with LF and a final NUL */
	unsigned line, previous_line;
	int token;
	struct message_text text; /* of the token; that of a string is in the buffer */
	uint64_t number;
	struct keel_buffer buffer;
	uint32_t extensions;
	bool unreachable; /* a constant test keeps every run from the token */
	struct sieve_name {
		struct message_text text;
		bool global, plain; /* whether "global.NAME" and "NAME" refer to it */
	} names[SIEVE_VARIABLES_MAX];
};

static inline bool sieve_compiler_has(const struct sieve_compiler *c, enum sieve_extension extension)
{
	return c->extensions & 1u << extension;
}

static inline const struct sieve_option *sieve_option_find(const struct sieve_node *node, enum sieve_tag tag)
{
	const struct sieve_option *option = node->options;

	while (option && option->tag != tag)
		option = option->next;
	return option;
}

static inline struct sieve_string *sieve_option_strings(const struct sieve_node *node, enum sieve_tag tag)
{
	const struct sieve_option *option = sieve_option_find(node, tag);

	return option ? option->strings : NULL;
}

/* Makes the source the compiler's input, as a normalized copy in the empty buffer 'text'. */
bool sieve_source_load(struct sieve_compiler *c, struct keel_buffer *text, const void *source, size_t n);
/* Reads the next token. After a failure it is SIEVE_TOKEN_END. */
void sieve_token_next(struct sieve_compiler *c);
/* Returns the length of the identifier at the start of a NUL-terminated text. */
size_t sieve_identifier_length(const uint8_t *at);
/* Makes a string of the current token, with its encoded characters and variable references resolved. */
struct sieve_string *sieve_string_compile(struct sieve_compiler *c);
/* Resolves a string that names a variable. */
void sieve_variable_compile(struct sieve_compiler *c, struct sieve_string *name);
/* Declares the variable that a string names as global. */
void sieve_global_compile(struct sieve_compiler *c, const struct sieve_string *name);
/* Returns NULL if the list has too few constant keys for an automaton. */
const struct sieve_keys *sieve_keys_compile(struct sieve_task *task, const struct sieve_string *list, bool caseless);
bool sieve_keys_search(struct sieve_task *task, const struct sieve_keys *keys, struct message_text text);
/* Validates the arguments of a parsed node, and prepares them for the run. */
void sieve_node_check(struct sieve_compiler *c, struct sieve_node *node);

#endif
