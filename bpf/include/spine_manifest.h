/* SPDX-License-Identifier: GPL-2.0-only OR BSD-2-Clause */
/*
 * The manifest of an extension: records of one size in the section ".spine" of its object, written by the macros of spine.bpf.h, read by
 * spined. Whoever includes this has the types __u32 and __u64.
 */
#ifndef SPINE_MANIFEST_H
#define SPINE_MANIFEST_H

#define SPINE_MANIFEST_SECTION ".spine"
#define SPINE_MANIFEST_MAX 128 /* records */
#define SPINE_MANIFEST_NAME 32 /* octets of a name with its NUL */

enum spine_note_kind {
	SPINE_NOTE_UNSPEC,
	SPINE_NOTE_EXTENSION,    /* name: the extension's, if whoever installs it gives no other */
	SPINE_NOTE_PRIORITY,     /* value: the same */
	SPINE_NOTE_RATE,         /* value: weighted instructions a millisecond */
	SPINE_NOTE_BURST,        /* value: weighted instructions that may be saved up */
	SPINE_NOTE_TICK,         /* value: milliseconds between two ticks */
	SPINE_NOTE_PEER,         /* number: handle; name: as it is bound by; value: 1: it may be left unbound */
	SPINE_NOTE_ENDPOINT,     /* number and name the same */
	SPINE_NOTE_REMOTE,       /* the same */
	SPINE_NOTE_CALLEE,       /* the same */
	SPINE_NOTE_OWN,          /* the same; value: the endpoint's number */
	SPINE_NOTE_EXPORT,       /* number: of a handler for messages that other owners' extensions may call */
	SPINE_NOTE_SHARE,        /* name: a map; value: another owner whose extensions may use it */
	SPINE_NOTE_REGION,       /* number: handle; name: the import, and the default region; value: rights */
	SPINE_NOTE_MAYBE_REMOTE, /* as SPINE_NOTE_REMOTE, but it may be left unbound */
	SPINE_NOTE_MATCH,        /* name: traffic classes as text; see SPINE_MATCH */
	__SPINE_NOTE_END,
};

struct spine_note {
	__u32 kind;
	__u32 number;
	__u64 value;
	char name[SPINE_MANIFEST_NAME];
};

#endif
