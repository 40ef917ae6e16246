<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the users in Roundcube's database with the site's accounts. Standard input has two lines: the JSON of
// `porcupinectl user list --former`, and that of `user list --removed`.
//
// A restore can give an account a new reference, but keeps its address, its former addresses and its time of creation,
// by which the user follows it. Accounts that were imported together have the same time, but one that has been renamed
// to another's address has other former addresses. Those too can be equal, so a user follows only an account that is new.
// A user without an account is deleted only after a delay, since the site may be waiting for its restore.
//
// usage: php accounts.php DATABASE
const ORPHAN_SECONDS = 30 * 86400;

function sql(string $text, string|int|null ...$values): array
{
	global $database;
	$statement = $database->prepare($text);
	$statement->execute($values);
	return $statement->fetchAll(PDO::FETCH_ASSOC);
}

function account_former(array $account): string
{
	return json_encode($account['former'], JSON_THROW_ON_ERROR);
}

function account_record(int $user, array $account): void
{
	$values = [$user, $account['address'], $account['created'], account_former($account)];
	sql('REPLACE INTO porcupine_accounts VALUES (?, ?, ?, ?, NULL)', ...$values);
}

// The owner may have logged in since the restore, which has created a second user.
function user_relink(int $user, array $account): void
{
	foreach (sql('SELECT user_id FROM users WHERE username = ?', $account['ref']) as ['user_id' => $second]) {
		foreach (['contacts', 'contactgroups', 'collected_addresses', 'responses'] as $table) {
			sql("UPDATE OR IGNORE $table SET user_id = ? WHERE user_id = ?", $user, $second);
		}
		sql('DELETE FROM users WHERE user_id = ?', $second);
	}
	sql('UPDATE users SET username = ? WHERE user_id = ?', $account['ref'], $user);
	account_record($user, $account);
}

// The account has the user's address and time of creation. Returns whether the user now belongs to it.
function user_follow(array $user, array $account): bool
{
	$is_new = !sql('SELECT 1 FROM porcupine_seen WHERE reference = ? AND created = ?', $account['ref'], $account['created']);
	if (account_former($account) !== $user['former']) {
		if ($is_new) {
			fwrite(STDERR, "{$account['address']} does not get the contacts of {$user['username']}, which had the same "
				. "address but other former addresses; they will be deleted like those of a removed account\n");
		}
		return false;
	}
	if (!$is_new) {
		// A colleague has been renamed to the address, and would look new after a restore.
		sql('UPDATE porcupine_accounts SET address = NULL WHERE user_id = ?', $user['user_id']);
		return false;
	}
	user_relink($user['user_id'], $account);
	return true;
}

[$existing, $removed] = array_map(fn() => json_decode(fgets(STDIN), true, flags: JSON_THROW_ON_ERROR), [1, 2]);
$by_reference = array_column($existing['users'], null, 'ref');
$by_address = array_column($existing['users'], null, 'address');
$restorable = array_column($removed['removed_users'], null, 'ref');

$database = new PDO("sqlite:$argv[1]");
sql('PRAGMA foreign_keys = ON');
sql('BEGIN IMMEDIATE');
sql('CREATE TABLE IF NOT EXISTS porcupine_accounts (
	user_id integer PRIMARY KEY REFERENCES users (user_id) ON DELETE CASCADE,
	address text, created integer, former text, missing_since integer)');
sql('INSERT OR IGNORE INTO porcupine_accounts (user_id) SELECT user_id FROM users');
// A restore sets the time of creation last, so an account is new again when that time changes.
sql('CREATE TABLE IF NOT EXISTS porcupine_seen (reference text, created integer, PRIMARY KEY (reference, created))');

$orphans = [];
$users = sql('SELECT username, porcupine_accounts.* FROM users JOIN porcupine_accounts USING (user_id)');
foreach ($users as $user) {
	if (isset($by_reference[$user['username']])) {
		account_record($user['user_id'], $by_reference[$user['username']]);
	} else {
		$orphans[] = $user;
	}
}
// The node is then empty or belongs to another site, for example because its store is not mounted.
$is_every_account_missing = count($orphans) == count($users);

foreach ($orphans as $user) {
	$account = $by_address[$user['address'] ?? ''] ?? null;
	if ($account && $account['created'] === $user['created'] && user_follow($user, $account)) {
		continue;
	}
	if (isset($restorable[$user['username']]) || $is_every_account_missing) {
		continue;
	}
	if (!$user['missing_since']) {
		sql('UPDATE porcupine_accounts SET missing_since = ? WHERE user_id = ?', time(), $user['user_id']);
	} elseif (time() - $user['missing_since'] > ORPHAN_SECONDS) {
		sql('DELETE FROM users WHERE user_id = ?', $user['user_id']);
	}
}
foreach ($existing['users'] as $account) {
	sql('INSERT OR IGNORE INTO porcupine_seen VALUES (?, ?)', $account['ref'], $account['created']);
}
// Roundcube only marks the rows that a user deletes.
foreach (['contacts', 'contactgroups', 'identities', 'responses'] as $table) {
	sql("DELETE FROM $table WHERE del = 1 AND changed < datetime('now', '-7 days')");
}
sql('COMMIT');
