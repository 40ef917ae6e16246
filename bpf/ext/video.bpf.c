// SPDX-License-Identifier: GPL-2.0-only
/* video: copies the lines of an RFC 4175 stream into the window of the region "screen". */
#include "bpf/include/udp.bpf.h"

#define SCREEN 0
#define SEGMENTS_MAX 8 /* of a packet; the host draws those with more */

SPINE_EXTENSION("video");
SPINE_REGION(SCREEN, "screen", SPINE_WRITE);

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct video_stream);
} stream SEC(".maps");

/* RFC 3550, 5.1, and the extended sequence number of RFC 4175, 4.2. */
struct rtp_header {
	__u8 flags, marker_type;
	__be16 sequence, timestamp[2], source[2], extended_sequence;
};

#define RTP_PLAIN 0x80 /* version 2 without padding, extension or contributing sources */
#define RTP_MARKER 0x80

struct segment {
	__be16 length, line, offset;
};

#define SEGMENT_FLAG 0x8000 /* in line: the second field; in offset: another header follows */

SEC("spine/packet")
int video_draw(struct xdp_md *packet)
{
	const struct rtp_header *rtp = spine_data(packet) + UDP_PAYLOAD;
	const struct segment *segment = (const void *)(rtp + 1);
	struct video_stream *config;
	struct datagram datagram;
	__u32 zero = 0, offset, end;
	bool more = true;

	config = bpf_map_lookup_elem(&stream, &zero);
	if (!config || !datagram_parse(packet, &datagram) ||
	    !address_equal(&datagram.destination, &config->destination))
		return SPINE_PASS;
	if (!spine_has(packet, rtp) || rtp->flags != RTP_PLAIN)
		return SPINE_PASS;
	end = UDP_PAYLOAD + datagram.length;
	offset = UDP_PAYLOAD + sizeof(*rtp);
#pragma unroll
	for (int i = 0; i < SEGMENTS_MAX; i++) {
		if (!spine_has(packet, &segment[i]))
			return SPINE_PASS;
		offset += sizeof(*segment);
		more = segment[i].offset & bpf_htons(SEGMENT_FLAG);
		if (!more)
			break;
	}
	if (more)
		return SPINE_PASS;
#pragma unroll
	for (int i = 0; i < SEGMENTS_MAX; i++) {
		__u32 length, line, pixel;

		if (!spine_has(packet, &segment[i]))
			return SPINE_PASS;
		length = bpf_ntohs(segment[i].length);
		line = bpf_ntohs(segment[i].line) & ~SEGMENT_FLAG;
		pixel = bpf_ntohs(segment[i].offset);
		if (offset + length > end ||
		    spine_region_write(packet, SCREEN, SPINE_AT(line, (pixel & ~SEGMENT_FLAG) * VIDEO_PIXEL), offset,
				       length) < 0)
			return SPINE_PASS;
		offset += length;
		if (!(pixel & SEGMENT_FLAG))
			break;
	}
	if (rtp->marker_type & RTP_MARKER)
		__sync_fetch_and_add(&config->frames, 1);
	return SPINE_CONSUME;
}

char LICENSE[] SEC("license") = "GPL";
