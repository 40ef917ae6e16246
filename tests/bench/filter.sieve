# SPDX-License-Identifier: GPL-2.0-or-later
# Twenty rules in the form of a webmail editor. Only the last matches the load, so all are evaluated.
require ["envelope","fileinto","imap4flags","regex","subaddress"];
# rule:[Invoices]
if allof (header :contains "subject" "invoice", address :domain :is "from" "billing.example")
{
	fileinto "Invoices";
	stop;
}
# rule:[Kernel]
if header :contains "list-id" "linux-kernel.vger.example"
{
	fileinto "Kernel";
	stop;
}
# rule:[Netdev]
if header :contains "list-id" "netdev.vger.example"
{
	fileinto "Netdev";
	stop;
}
# rule:[Debian]
if header :matches "list-id" "*.lists.debian.example*"
{
	fileinto "Debian";
	stop;
}
# rule:[Junk]
if header :is "x-spam-flag" "YES"
{
	fileinto "Junk";
	stop;
}
# rule:[Family]
if anyof (header :contains "from" "mother@home.example", header :contains "from" "brother@home.example")
{
	fileinto "Family";
	stop;
}
# rule:[Boss]
if address :is "from" "boss@work.example"
{
	fileinto "Boss";
	stop;
}
# rule:[Team]
if address :is ["to", "cc"] "team@work.example"
{
	fileinto "Team";
	stop;
}
# rule:[Forge]
if exists "x-forge-reason"
{
	fileinto "Forge";
	stop;
}
# rule:[Tickets]
if header :regex "subject" "\\[(ticket|case) #?[0-9]+\\]"
{
	fileinto "Tickets";
	stop;
}
# rule:[Builds]
if header :matches "subject" "Build * failed*"
{
	fileinto "Builds";
	stop;
}
# rule:[Large]
if size :over 10M
{
	fileinto "Large";
	stop;
}
# rule:[Shopping]
if envelope :detail :is "to" "shop"
{
	fileinto "Shopping";
	stop;
}
# rule:[Travel]
if header :contains "subject" ["booking", "itinerary", "boarding pass"]
{
	fileinto "Travel";
	stop;
}
# rule:[Bank]
if address :domain :is "from" ["bank.example", "card.example"]
{
	fileinto "Bank";
	stop;
}
# rule:[Social]
if header :contains "from" ["social.example", "chat.example", "video.example"]
{
	fileinto "Social";
	stop;
}
# rule:[Alerts]
if allof (header :contains "from" "monitor@", not header :contains "subject" "resolved")
{
	fileinto "Alerts";
	stop;
}
# rule:[Newsletters]
if anyof (exists "list-unsubscribe", header :is "precedence" "bulk")
{
	fileinto "Newsletters";
	stop;
}
# rule:[Suspect]
if header :contains "authentication-results" "dmarc=fail"
{
	fileinto "Suspect";
	stop;
}
# rule:[Load]
if header :contains "subject" "load"
{
	addflag "\\Flagged";
}
