# SPDX-License-Identifier: GPL-2.0-or-later
"""Brokers, JDKs, Tomcat and class files for the tests of the distributed virtual machine."""
