// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/use.h"

#include <string.h>
#include <strings.h>

/* A use given to CREATE beats every name. Among names, an empty default mailbox yields to a migrated one. */
#define SCORE_ASSIGNED (UINT64_C(1) << 63)
#define SCORE_HAD_MAIL (1u << 18)
#define SCORE_SUBSCRIBED (1u << 17)
#define SCORE_TOP_LEVEL (1u << 16)
#define SCORE_FIRST_NAME 0xffffu

/* The names that common clients create, in order of preference. */
/* clang-format off */
static const char *const archive_names[] = {
	"Archive", "Archives", "Archiv", "Archivo", "Archivio", "Archief", "Arquivo", "Archiwum", "Arkiv",
	"Arkisto", "Archív", "Arşiv", "Архив", "Архів", "アーカイブ", "归档", NULL
};
static const char *const drafts_names[] = {
	"Drafts", "Draft", "Entwürfe", "Brouillons", "Borradores", "Bozze", "Concepten", "Rascunhos",
	"Kopie robocze", "Wersje robocze", "Szkice", "Utkast", "Kladder", "Luonnokset", "Koncepty",
	"Piszkozatok", "Taslaklar", "Πρόχειρα", "Черновики", "Чернетки", "下書き", "草稿", "草稿箱", "임시 보관함", NULL
};
static const char *const junk_names[] = {
	"Junk", "Spam", "Junk E-mail", "Junk Email", "Junk-E-Mail", "Spamverdacht", "Courrier indésirable",
	"Indésirables", "Pourriels", "Correo no deseado", "Posta indesiderata", "Ongewenste e-mail",
	"Lixo Eletrônico", "Wiadomości-śmieci", "Skräppost", "Søppelpost", "Uønsket mail", "Roskaposti",
	"Nevyžádaná pošta", "Levélszemét", "Ανεπιθύμητα", "Спам", "Нежелательная почта", "迷惑メール", "垃圾邮件", "스팸",
	NULL
};
static const char *const sent_names[] = {
	"Sent", "Sent Items", "Sent Messages", "Sent Mail", "Gesendet", "Gesendete Elemente",
	"Gesendete Objekte", "Envoyés", "Éléments envoyés", "Messages envoyés", "Enviados",
	"Elementos enviados", "Enviadas", "Itens Enviados", "Posta inviata", "Inviata", "Verzonden",
	"Verzonden items", "Wysłane", "Elementy wysłane", "Skickat", "Sendt", "Sendt post", "Lähetetyt",
	"Odeslané", "Odeslaná pošta", "Elküldött elemek", "Gönderilmiş Öğeler", "Απεσταλμένα", "Отправленные",
	"Надіслані", "送信済み", "送信済みアイテム", "已发送", "已发送邮件", "보낸 편지함", NULL
};
static const char *const trash_names[] = {
	"Trash", "Deleted Items", "Deleted Messages", "Papierkorb", "Gelöscht", "Gelöschte Elemente",
	"Gelöschte Objekte", "Corbeille", "Éléments supprimés", "Papelera", "Elementos eliminados", "Cestino",
	"Posta eliminata", "Prullenbak", "Verwijderde items", "Lixeira", "Itens Excluídos", "Kosz",
	"Elementy usunięte", "Papperskorg", "Papperskorgen", "Papirkurv", "Roskakori", "Koš",
	"Odstraněná pošta", "Törölt elemek", "Çöp Kutusu", "Διαγραμμένα", "Корзина", "Удаленные", "Удалённые",
	"Кошик", "ゴミ箱", "ごみ箱", "削除済みアイテム", "已删除", "已删除邮件", "휴지통", NULL
};
/* clang-format on */

/* In the order of the bits. */
static const char *const *const use_names[] = { archive_names, drafts_names, junk_names, sent_names, trash_names, NULL };

uint32_t message_use_score(const struct message_use_claim *claim, uint64_t *score)
{
	const bool top = strncmp(claim->name, "INBOX/", 6) != 0;
	const char *name = claim->name + (top ? 0 : 6);

	if (claim->uses) {
		*score = SCORE_ASSIGNED | claim->order;
		return claim->uses;
	}
	if (strchr(name, '/'))
		return 0;
	for (unsigned use = 0; use_names[use]; use++)
		for (unsigned i = 0; use_names[use][i]; i++) {
			const char *known = use_names[use][i];

			if ((*known | 0x20) != (*name | 0x20) || strcasecmp(known, name) != 0)
				continue;
			*score = (claim->had_mail ? SCORE_HAD_MAIL : 0) | (claim->subscribed ? SCORE_SUBSCRIBED : 0) |
				 (top ? SCORE_TOP_LEVEL : 0) | (SCORE_FIRST_NAME - i);
			return 1u << use;
		}
	return 0;
}

uint32_t message_use_settle(const struct message_use_claim *claims, size_t n, size_t i)
{
	uint64_t own, other;
	const uint32_t use = !claims[i].uses && claims[i].had_mail ? message_use_score(&claims[i], &own) : 0;
	bool has_empty_rival = false;

	for (size_t k = 0; use && k < n; k++) {
		if (k == i || !(message_use_score(&claims[k], &other) & use))
			continue;
		if (other > own || (other == own && strcmp(claims[k].name, claims[i].name) < 0))
			return 0;
		has_empty_rival |= !claims[k].had_mail;
	}
	return has_empty_rival ? use : 0;
}
