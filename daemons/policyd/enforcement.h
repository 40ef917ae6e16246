/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The enforcement manager in the kernel (bpf/lsm), seen from the daemon: loaded over what an earlier life left pinned, given a matrix, and
 * listened to. Main thread only.
 */
#ifndef POLICYD_ENFORCEMENT_H
#define POLICYD_ENFORCEMENT_H

#include "daemons/policyd/access/access.h"

struct enforcement;

/* The tables of a policy. The programs for the first two are attached only once a policy needs them. */
enum enforcement_part {
	ENFORCEMENT_MODULES,
	ENFORCEMENT_BYTECODE,
	ENFORCEMENT_DEVICES,
	ENFORCEMENT_PARTS,
};

struct enforcement_face {
	/* function: that it is about, as the kernel has it; "": about none */
	void (*record)(const struct osnc_access_record *record, const char *function, void *arg);
	/* Somebody runs who has no SID: enforcement_label() answers. */
	void (*meeting)(const struct osnc_access_execution *request, void *arg);
	void (*module)(const struct osnc_module_record *record, void *arg);
	/* The decision was made count more times after its record. */
	void (*repeats)(const struct osnc_access_decision *decision, uint64_t count, void *arg);
	void *arg;
};

/*
 * Loads and attaches the programs, and pins programs and maps in the folder, which is made on a bpffs that is there. sids is
 * ignored when an earlier life's matrix is taken over. Until the first swap of a boot everything is allowed. 0 or -errno with error.
 */
int enforcement_open(const char *pins, unsigned sids, const struct enforcement_face *face, struct enforcement **out,
		     struct keel_buffer *error);
/* Programs and matrix stay in force. */
void enforcement_close(struct enforcement **enforcement);
/* Removes the pinned programs and maps. Only before the first policy of this boot. */
void enforcement_unpin(const char *pins);
/* Most SIDs; the labels of an earlier life, to be restored in order from OSNC_SID_FIRST_FREE on: false when there are no more. */
unsigned enforcement_sids(const struct enforcement *e);
bool enforcement_remembers(const struct enforcement *e, unsigned sid, char text[OSNC_ACCESS_TEXT]);
/* The cgroup of such a label; false if it has none. */
bool enforcement_remembers_cgroup(const struct enforcement *e, unsigned sid, char cgroup[OSNC_ACCESS_TEXT]);

/* Remembers what SIDs up to labels->count stand for. 0 or -errno: nothing may be labelled with them then. */
int enforcement_remember(struct enforcement *e, const struct access_labels *labels);
/* The SID of a function by its symbol; OSNC_SID_FUNCTION if no policy has named it. */
unsigned enforcement_function(const struct enforcement *e, const char *symbol);
/* Writes a part's table for the next swap, which must not happen without it. Returns 0, or -errno with error. */
int enforcement_prepare(struct enforcement *e, enum enforcement_part which, const struct access_module_table *table,
			struct keel_buffer *error);
/* Every decision that begins from the return on is made by the engine's matrix. */
void enforcement_swap(struct enforcement *e, const struct access_engine *engine);
/* Waits for those that had begun before; so does everything else that waits for RCU. */
void enforcement_settle(void);
/* Brings the rows and columns of new and reused SIDs up to date in the active matrix. */
void enforcement_extend(struct enforcement *e, const struct access_engine *engine);
/* What was taken back, by number from 0 on: false when there are no more. It outlives the daemon. */
bool enforcement_revoked(const struct enforcement *e, unsigned number, struct osnc_access_revocation *out);
/* Keeps one more. 0, -ENOSPC or another -errno. */
int enforcement_revoke(struct enforcement *e, const struct osnc_access_revocation *revocation);
/* Forgets all. */
void enforcement_forgive(struct enforcement *e);

/* 0 or -errno. */
int enforcement_label(struct enforcement *e, const struct osnc_access_identity *identity, unsigned sid);
/* OSNC_SID_UNLABELLED if the identity has no label. */
unsigned enforcement_label_get(const struct enforcement *e, const struct osnc_access_identity *identity);
/* Labels the running processes in advance. Returns 0 or -errno. */
int enforcement_label_running(struct enforcement *e);
/* Whether labels depend on cgroups. */
bool enforcement_has_cgroups(const struct enforcement *e);
/* Turns that on until the next boot, and voids the labels that processes have. Returns 0 or -errno. */
int enforcement_enable_cgroups(struct enforcement *e, const struct access_labels *labels);
/*
 * Keeps each retired SID that a process or BPF object carries, and removes all references to the others, reading the
 * pending records on the way. Returns 0, or -errno if the retired SIDs must not be released.
 */
int enforcement_withdraw(struct enforcement *e, struct access_labels *labels);

/* Permitted decisions are always recorded once and then counted; this extends that to all. Returns 0 or -errno. */
int enforcement_set_repeats(struct enforcement *e, bool all_verdicts);
/* Does the same for a decision of spine.ko. Returns true if it was counted and needs no record. */
bool enforcement_count_repeat(struct enforcement *e, const struct osnc_access_record *record, const char *function);
/* Reports the counts and forgets the decisions. Returns 0 or -errno. */
int enforcement_flush_repeats(struct enforcement *e);

/* Descriptors of the maps "state", "vectors", "helpers" and "devices", borrowed. */
int enforcement_state_fd(const struct enforcement *e);
int enforcement_vectors_fd(const struct enforcement *e);
int enforcement_helpers_fd(const struct enforcement *e);
int enforcement_devices_fd(const struct enforcement *e);

/* The number of pins that are missing. */
unsigned enforcement_count_unpinned(const struct enforcement *e);

/* Readable when there are records. */
int enforcement_fd(const struct enforcement *e);
/* Some of them; the descriptor stays readable if there are more. */
void enforcement_read(struct enforcement *e);
/* Reads every record that is in the ring now. */
void enforcement_drain(struct enforcement *e);
/* At least once a second: without it the kernel refuses at once what nobody has labelled. */
void enforcement_beat(struct enforcement *e);
/* Whether the machine was started with osnc.permissive: nothing is refused until the next boot. */
bool enforcement_permissive(const struct enforcement *e);
unsigned enforcement_generation(const struct enforcement *e);
uint64_t enforcement_counter(const struct enforcement *e, enum osnc_access_counter counter);

#endif
