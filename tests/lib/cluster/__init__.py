# SPDX-License-Identifier: GPL-2.0-or-later
"""Real porcupined nodes for tests and benchmarks: on loopback, or each in a network namespace of its own."""
from .group import Cluster
from .node import BIN, DOMAIN, PASSWORD, Failure, Node, Refused, wait_for

__all__ = ["BIN", "DOMAIN", "PASSWORD", "Cluster", "Failure", "Node", "Refused", "wait_for"]
