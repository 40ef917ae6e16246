# SPDX-License-Identifier: GPL-2.0-or-later
"""Ordinary mail: text, HTML and attachments from many domains, with the DNS records that make it pass DMARC."""
import base64
import functools
import hashlib
import math
import pathlib
import pickle
import random
import re
import statistics

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from imapmail import words
from mailserver import DOMAIN
from osnc.dns import Names, packed

NETWORK = "192.0.2.0/24"  # of the sending servers
HELO = "out.provider.example"
MEAN_SIZE = 75000
SIGMA = 1.6  # of the log-normal sizes: the median is 21 KB, and one message in a hundred has over 850 KB
RARE_SHARE = 10  # one message in so many comes from a domain that no cache knows
SIGNED_FIELDS = ("From", "To", "Subject", "Date", "Message-ID", "MIME-Version", "Content-Type")


class Resolver(Names):
	"""The records of rare domains have a TTL of 0, so that they stay unknown when a run repeats their mail."""

	def record(self, name, row):
		record, offset = super().record(name, row), len(packed(name)) + 4
		ttl = 0 if re.search(r"\brare\d", name) else 300
		return record[:offset] + ttl.to_bytes(4) + record[offset + 4:]


def txt_records(text):
	return [("TXT", *(text[at:at + 255] for at in range(0, len(text), 255)))]


@functools.cache
def prose_lines():
	return words(random.Random(0), 200000).splitlines()


def body_create(dice, size):
	"""Text and HTML take up to 60 KB, and an attachment the rest."""
	readable = min(size, 60000)
	text = "".join(line + "\r\n" for line in dice.choices(prose_lines(), k=1 + readable // 4 // 71))
	html = "".join(f'{"  " * dice.randrange(6)}<td style=3D"padding: 0 8px">{line[:30]}</td>\r\n'
		       for line in dice.choices(prose_lines(), k=1 + readable * 3 // 4 // 71))
	parts = [f"Content-Type: text/plain; charset=utf-8\r\n\r\n{text}",
		 f"Content-Type: text/html; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n{html}"]
	if size > readable:
		encoded = base64.encodebytes(dice.randbytes((size - readable) * 57 // 78)).decode().replace("\n", "\r\n")
		parts.append(f"Content-Type: application/pdf\r\nContent-Transfer-Encoding: base64\r\n\r\n{encoded}")
	return "".join(f"--=_part\r\n{part}" for part in parts) + "--=_part--\r\n"


class Sender:
	"""A domain with a key of its own, whose SPF record includes its provider's. It adds its records to the zone."""

	def __init__(self, domain, zone):
		self.domain, self.key = domain, rsa.generate_private_key(65537, 2048)
		public = self.key.public_key().public_bytes(serialization.Encoding.DER,
							    serialization.PublicFormat.SubjectPublicKeyInfo)
		zone["spf.provider.example"] = txt_records(f"v=spf1 ip4:198.51.100.0/24 ip6:2001:db8::/32 ip4:{NETWORK} ~all")
		zone[domain] = txt_records("v=spf1 include:spf.provider.example -all")
		zone[f"_dmarc.{domain}"] = txt_records("v=DMARC1; p=reject")
		zone[f"s._domainkey.{domain}"] = txt_records(f"v=DKIM1; k=rsa; p={base64.b64encode(public).decode()}")

	def signature_create(self, fields, body):
		"""The fields' values must be canonical already."""
		digest = hashlib.sha256(re.sub("  +", " ", body).replace(" \r\n", "\r\n").encode()).digest()
		tags = (f"v=1; a=rsa-sha256; c=relaxed/relaxed; d={self.domain}; s=s; h={':'.join(fields)}; "
			f"bh={base64.b64encode(digest).decode()}; b=")
		signed = "".join(f"{name.lower()}:{value}\r\n" for name, value in fields.items()) + f"dkim-signature:{tags}"
		signature = self.key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256())
		return tags.replace("; b", ";\r\n\tb") + base64.b64encode(signature).decode()

	def message_create(self, number, size):
		"""Returns the envelope's sender and a text of about that size. No line begins with a dot."""
		address, body = f"anna@{self.domain}", body_create(random.Random(number), max(size - 1100, 0))
		values = (f"Anna <{address}>", f"people@{DOMAIN}", f"Message {number}", "Mon, 1 Jan 2024 00:00:00 +0000",
			  f"<{number}@{self.domain}>", "1.0", 'multipart/mixed; boundary="=_part"')
		fields = dict(zip(SIGNED_FIELDS, values))
		fields = {"DKIM-Signature": self.signature_create(fields, body), **fields}
		return address, ("".join(f"{name}: {value}\r\n" for name, value in fields.items()) + "\r\n" + body).encode()


def corpus_create(count):
	"""Returns a zone and messages. The sizes are quantiles, scaled so that every count has the same mean."""
	zone, domains = {}, min(math.ceil(count / RARE_SHARE), 50)
	frequent = [Sender(f"sender{number}.example", zone) for number in range(domains)]
	rare = [Sender(f"rare{number}.example", zone) for number in range(math.ceil(domains / RARE_SHARE))]
	weights = [math.exp(statistics.NormalDist(0, SIGMA).inv_cdf((rank + 0.5) / count)) for rank in range(count)]
	dice, scale = random.Random(1), MEAN_SIZE / statistics.mean(weights)
	dice.shuffle(weights)
	return zone, [dice.choice(frequent if number % RARE_SHARE else rare).message_create(number, int(weight * scale))
		      for number, weight in enumerate(weights)]


def corpus_load(work, count):
	"""Keeps the corpus in a file, because its keys take many seconds."""
	version = hashlib.sha256(pathlib.Path(__file__).read_bytes()).hexdigest()[:8]
	path = pathlib.Path(work, f"corpus-{count}-{version}")
	if not path.exists():
		path.write_bytes(pickle.dumps(corpus_create(count)))
	return pickle.loads(path.read_bytes())
