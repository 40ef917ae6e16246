# SPDX-License-Identifier: GPL-2.0-or-later
"""The certificate file of a node that also has certificates by ACME."""
import datetime
import pathlib

from cryptography import x509
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key

from osnc.problems import names_list
from osnc.wait import wait_for


def file_expiry_check(node, host):
	"""An old file matters only for a name that, unlike host, has no ACME certificate."""
	def is_listed():
		return "certificate-expiring" in names_list(node) | names_list(node, "pending")

	key = load_pem_private_key(pathlib.Path(node.settings["tls.key"]).read_bytes(), None)
	now, day = datetime.datetime.now(datetime.UTC), datetime.timedelta(1)
	own, issuer = (x509.Name.from_rfc4514_string(f"CN={name}") for name in ("own", "issuer"))
	node.settings["problems.delay"] = 1
	for names, is_needed in ([host, "own.test"], True), ([host], False):
		builder = x509.CertificateBuilder(issuer, own, key.public_key(), 1, now - 89 * day, now + day)
		builder = builder.add_extension(x509.SubjectAlternativeName(map(x509.DNSName, names)), False)
		pathlib.Path(node.settings["tls.certificate"]).write_bytes(builder.sign(key, SHA256()).public_bytes(Encoding.PEM))
		node.reload()
		wait_for(f"the verdict on {names}", lambda wanted=is_needed: is_listed() == wanted)
