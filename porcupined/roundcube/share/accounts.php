<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// Deletes the users in Roundcube's database whose persons are gone. Standard input has two lines: the JSON of
// `porcupinectl user list --persons`, and that of the same command with --removed.
//
// A user is deleted only after a delay, since the site may be waiting for its restore.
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

[$existing, $removed] = array_map(fn() => json_decode(fgets(STDIN), true, flags: JSON_THROW_ON_ERROR), [1, 2]);
// A login has the account's reference as its name while the person does not lead to that account.
$names = fn(array $accounts) => array_column($accounts, 'ref', 'ref') + array_column($accounts, 'ref', 'person');
$present = $names($existing['users']);
$restorable = $names($removed['removed_users']);

$database = new PDO("sqlite:$argv[1]");
sql('PRAGMA foreign_keys = ON');
sql('BEGIN IMMEDIATE');
// Release 0.6.0 needs the columns in the middle.
sql('CREATE TABLE IF NOT EXISTS porcupine_accounts (
	user_id integer PRIMARY KEY REFERENCES users (user_id) ON DELETE CASCADE,
	address text, created integer, former text, missing_since integer)');
sql('INSERT OR IGNORE INTO porcupine_accounts (user_id) SELECT user_id FROM users');

$orphans = [];
$users = sql('SELECT username, user_id, missing_since FROM users JOIN porcupine_accounts USING (user_id)');
foreach ($users as $user) {
	if (isset($present[$user['username']])) {
		sql('UPDATE porcupine_accounts SET missing_since = NULL WHERE user_id = ?', $user['user_id']);
	} else {
		$orphans[] = $user;
	}
}
// The node is then empty or belongs to another site, for example because its store is not mounted.
$is_every_account_missing = count($orphans) == count($users);

foreach ($orphans as $user) {
	if (isset($restorable[$user['username']]) || $is_every_account_missing) {
		continue;
	}
	if (!$user['missing_since']) {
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
