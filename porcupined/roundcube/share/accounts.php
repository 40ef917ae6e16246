<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the users in Roundcube's database with the site's accounts. Standard input has two lines: the JSON of
// `porcupinectl user list`, and that of `user list --removed`.
//
// A restore can give an account a new reference, but keeps its address and its time of creation, by which the user
// follows it. A user without an account is deleted only after a delay, since the site may be waiting for its restore.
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

function account_record(int $user, array $account): void
{
	sql('REPLACE INTO porcupine_accounts VALUES (?, ?, ?, NULL)', $user, $account['address'], $account['created']);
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

[$existing, $removed] = array_map(fn() => json_decode(fgets(STDIN), true, flags: JSON_THROW_ON_ERROR), [1, 2]);
$by_reference = array_column($existing['users'], null, 'ref');
$by_address = array_column($existing['users'], null, 'address');
$restorable = array_column($removed['removed_users'], null, 'ref');

$database = new PDO("sqlite:$argv[1]");
sql('PRAGMA foreign_keys = ON');
sql('BEGIN IMMEDIATE');
sql('CREATE TABLE IF NOT EXISTS porcupine_accounts (
	user_id integer PRIMARY KEY REFERENCES users (user_id) ON DELETE CASCADE,
	address text, created integer, missing_since integer)');
sql('INSERT OR IGNORE INTO porcupine_accounts (user_id) SELECT user_id FROM users');

$orphans = [];
foreach (sql('SELECT username, porcupine_accounts.* FROM users JOIN porcupine_accounts USING (user_id)') as $user) {
	if (isset($by_reference[$user['username']])) {
		account_record($user['user_id'], $by_reference[$user['username']]);
	} elseif (!isset($restorable[$user['username']])) {
		$orphans[] = $user;
	}
}
foreach ($orphans as $user) {
	$account = $by_address[$user['address'] ?? ''] ?? null;
	if ($account && $account['created'] == $user['created']) {
		user_relink($user['user_id'], $account);
	} elseif (!$user['missing_since']) {
		sql('UPDATE porcupine_accounts SET missing_since = ? WHERE user_id = ?', time(), $user['user_id']);
	} elseif (time() - $user['missing_since'] > ORPHAN_SECONDS) {
		sql('DELETE FROM users WHERE user_id = ?', $user['user_id']);
	}
}
// Roundcube only marks the rows that a user deletes.
foreach (['contacts', 'contactgroups', 'identities', 'responses'] as $table) {
	sql("DELETE FROM $table WHERE del = 1 AND changed < datetime('now', '-7 days')");
}
sql('COMMIT');
