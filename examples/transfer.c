/* transfer.c - moves money between two accounts in SQLite, under one fenced lock on both.
 *
 *   cc transfer.c -o transfer $(pkg-config --cflags --libs redlock sqlite3)
 *   sqlite3 bank.db "
 *       CREATE TABLE accounts (name text PRIMARY KEY, balance bigint, fence bigint NOT NULL);
 *       CREATE TABLE transfers (payer text, payee text, amount bigint,
 *                               fence bigint NOT NULL CHECK (fence > 0));
 *       INSERT INTO accounts VALUES ('alice', 100, 0), ('bob', 100, 0)"
 *   REDLOCK_NODES=redis://a,redis://b,redis://c ./transfer bank.db alice bob 30
 *
 * The program reads both balances, does some work, and writes the new ones. No transaction is open
 * during the work, so only the lock keeps other transfers out. However, a process can be paused
 * until its lease has expired. It therefore stores its fencing token in both rows before it reads
 * them, and writes only if both still have that token.
 *
 * To see a write rejected, set THINK_MS=5000 and press Ctrl-Z after the first line of output. Run
 * another transfer, which waits for the lease to expire, and then resume the first one with `fg`.
 *
 * If the process is killed, only the table of transfers shows whether the money has moved. To retry
 * safely in that case, add an idempotency key, as docs/choosing-a-lock.md describes. */
#include <errno.h>
#include <limits.h>
#include <redlock/blocking.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define LOCK_WAIT_MS 70000 /* Longer than the startup delay. */
#define DATABASE_WAIT_MS 30000

/* The exit statuses. No money has moved, except after DONE and possibly after IN_DOUBT. */
enum outcome { DONE = 0, FAILED = 1, USAGE = 64, IN_DOUBT = 74, REJECTED = 79 };

struct transfer {
	const char *payer, *payee;
	long long amount, fence;
	long long payer_balance, payee_balance;
};

static enum outcome report(enum outcome outcome, const char *message)
{
	fprintf(stderr, "transfer: %s\n", message);
	return outcome;
}

static int store_number(void *number, int columns, char **values, char **names)
{
	(void)columns;
	(void)names;
	*(long long *)number = values[0] ? strtoll(values[0], NULL, 10) : -1;
	return 0;
}

/* Runs a statement, in which %Q quotes a string. The result of a query goes into *@number. */
static bool sql(sqlite3 *db, long long *number, const char *format, ...)
{
	va_list arguments;
	char *text;
	bool ok;

	va_start(arguments, format);
	text = sqlite3_vmprintf(format, arguments);
	va_end(arguments);
	ok = text &&
	     sqlite3_exec(db, text, number ? store_number : NULL, number, NULL) == SQLITE_OK;
	if (!ok) {
		report(FAILED, text ? sqlite3_errmsg(db) : "out of memory");
	}
	sqlite3_free(text);
	return ok;
}

/* Stores the token first, so that no earlier holder can write after this read. */
static bool read_balances(sqlite3 *db, struct transfer *t)
{
	const char *select = "SELECT balance FROM accounts WHERE name = %Q";

	t->payer_balance = t->payee_balance = -1;
	return sql(db, NULL, "UPDATE accounts SET fence = max(fence, %lld) WHERE name IN (%Q, %Q)",
		   t->fence, t->payer, t->payee) &&
	       sql(db, &t->payer_balance, select, t->payer) &&
	       sql(db, &t->payee_balance, select, t->payee);
}

static enum outcome write_rows(sqlite3 *db, const struct transfer *t)
{
	if (!sql(db, NULL,
		 "UPDATE accounts SET balance = CASE name WHEN %Q THEN %lld ELSE %lld END "
		 "WHERE name IN (%Q, %Q) AND fence = %lld",
		 t->payer, t->payer_balance - t->amount, t->payee_balance + t->amount, t->payer,
		 t->payee, t->fence)) {
		return FAILED;
	}
	if (sqlite3_changes(db) != 2) {
		return report(REJECTED, "rejected, because the lock was lost");
	}
	if (!sql(db, NULL, "INSERT INTO transfers VALUES (%Q, %Q, %lld, %lld)", t->payer, t->payee,
		 t->amount, t->fence)) {
		return FAILED;
	}
	return DONE;
}

/* Writes both balances and the record of the transfer, or nothing. */
static enum outcome write_balances(sqlite3 *db, const struct transfer *t)
{
	enum outcome outcome = sql(db, NULL, "BEGIN EXCLUSIVE") ? write_rows(db, t) : FAILED;

	if (outcome == DONE && !sql(db, NULL, "COMMIT")) {
		outcome = report(IN_DOUBT, "the commit may or may not have taken effect");
	}
	if (!sqlite3_get_autocommit(db)) {
		sql(db, NULL, "ROLLBACK");
	}
	return outcome;
}

static enum outcome move_money(sqlite3 *db, struct transfer *t)
{
	const char *think_ms = getenv("THINK_MS");

	if (!read_balances(db, t)) {
		return FAILED;
	}
	if (t->payer_balance < 0 || t->payee_balance < 0) {
		return report(FAILED, "there is no such account");
	}
	if (t->payer_balance < t->amount || t->payee_balance > LLONG_MAX - t->amount) {
		return report(FAILED, "the amount is too large");
	}
	printf("%s has %lld, %s has %lld\n", t->payer, t->payer_balance, t->payee,
	       t->payee_balance);
	fflush(stdout);
	sqlite3_sleep(think_ms ? atoi(think_ms) : 0); /* Stands in for the real work. */

	/* Checking the lease here is not enough, because a pause can follow the check. */
	return write_balances(db, t);
}

static enum outcome move_money_under_lock(sqlite3 *db, struct transfer *t)
{
	char *payer = sqlite3_mprintf("account:%s", t->payer);
	char *payee = sqlite3_mprintf("account:%s", t->payee);
	const struct redlock_resource names[] = {{payer, REDLOCK_TEXT}, {payee, REDLOCK_TEXT}};
	struct redlock_blocking *client = NULL;
	struct redlock_mutex *mutex = NULL;
	struct redlock_lock_options options;
	struct redlock_error error;
	enum outcome outcome;

	redlock_lock_options_init(&options);
	options.fence = true;
	options.error = &error;
	if (redlock_blocking_open(&client, NULL, 0, NULL, &error) != 0 ||
	    redlock_mutex_new_all(&mutex, client, names, 2, &options) != 0 ||
	    redlock_mutex_lock(mutex, LOCK_WAIT_MS, &error) != 0) {
		outcome = report(FAILED, error.text);
	} else {
		/* If the lease has already expired, the token is 0, which the database rejects. */
		t->fence = (long long)redlock_mutex_fence(mutex);
		outcome = move_money(db, t);
		/* The database has decided, so a lost lease no longer changes the outcome. */
		redlock_mutex_unlock(mutex, NULL);
	}
	redlock_mutex_free(mutex);
	redlock_blocking_close(client);
	sqlite3_free(payer);
	sqlite3_free(payee);
	return outcome;
}

int main(int argc, char **argv)
{
	struct transfer t = {0};
	enum outcome outcome;
	sqlite3 *db;
	char *end = NULL;

	errno = 0;
	t.amount = argc == 5 ? strtoll(argv[4], &end, 10) : 0;
	if (t.amount <= 0 || *end != '\0' || errno != 0) {
		fputs("usage: transfer DATABASE PAYER PAYEE AMOUNT\n", stderr);
		return USAGE;
	}
	t.payer = argv[2];
	t.payee = argv[3];
	if (sqlite3_open_v2(argv[1], &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK) {
		sqlite3_busy_timeout(db, DATABASE_WAIT_MS);
		outcome = move_money_under_lock(db, &t);
	} else {
		outcome = report(FAILED, sqlite3_errmsg(db));
	}
	sqlite3_close(db);
	if (outcome == DONE) {
		printf("moved %lld\n", t.amount);
	}
	return (int)outcome;
}
