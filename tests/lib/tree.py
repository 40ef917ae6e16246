# SPDX-License-Identifier: GPL-2.0-or-later
"""The files that a rule written in Python judges, and how it says what it found."""
import fnmatch
import os
import subprocess
import sys

HOME = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))


def files(*ends):
	"""Files of the working folder whose names end so, or all; of the tree: git's, bad samples left out."""
	if os.path.exists(".git"):
		run = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard"], capture_output=True, text=True, check=True)
		paths = [path for path in run.stdout.split("\n") if os.path.isfile(path) and not os.path.islink(path)]
	else:
		paths = [os.path.relpath(os.path.join(at, name)) for at, _, names in os.walk(".") for name in names]
	return sorted(path for path in paths if path.endswith(ends or "") and not path.startswith(("tests/check/bad/", "build/")))


def differing(commit):
	"""The files that differ from the commit, untracked ones included; None without that history."""
	paths = set()
	for words in ("diff", "--name-only", commit, "--"), ("ls-files", "--others", "--exclude-standard"):
		run = subprocess.run(["git", *words], capture_output=True, text=True, check=False)
		if run.returncode:
			return None
		paths.update(run.stdout.splitlines())
	return paths


def to_lint(paths):
	"""With OSNC_CHANGED_ONLY, only the paths that have changed since the branch left its upstream, or else since HEAD."""
	if not os.environ.get("OSNC_CHANGED_ONLY"):
		return paths
	base = subprocess.run(["git", "merge-base", "HEAD", "@{upstream}"], capture_output=True, text=True, check=False)
	changed = differing(base.stdout.strip() or "HEAD")
	if changed is None:
		print("needs a git checkout to find the changed files")
		sys.exit(77)
	# clang-tidy reads a header through its source file.
	changed |= {f"{path[:-2]}.c" for path in changed if path.endswith(".h")}
	return [path for path in paths if path in changed]


def match(path, patterns):
	"""Whether any of the shell's patterns fits; * takes slashes, too."""
	return any(fnmatch.fnmatchcase(path, pattern) for pattern in patterns)


def judged(findings):
	"""Ends the rule: judges the folder of the command line, or the tree, by what findings() yields, 'file:line: what is wrong'."""
	os.chdir(sys.argv[1] if len(sys.argv) > 1 else HOME)
	count = 0
	for finding in findings():
		print(finding)
		count += 1
	if count:
		print(f"{os.path.basename(sys.argv[0])}: {count} wrong")
	sys.exit(1 if count else 0)
