/* fake_server.c - connections of the fake server: commands in, and what the cue makes of the reply,
 * out.
 */
#include "fake_server.h"

#include <arpa/inet.h>
#include <errno.h>
#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define WORDS_MAX 32
/* It begins with an owner token. */
#define TICKET_LEN 64

struct fake_link {
	struct fake *fake;
	size_t number;
	uv_tcp_t tcp;
	uv_idle_t turns; /* Of sending what is left; byte by byte, perhaps. */
	redisReader *in;
	redisContext *honest;
	/* All that it has said, and what of that has left. */
	FILE *out;
	char *bytes;
	size_t len, sent;
	bool mute, closing, subscribed;
	unsigned open; /* Handles. */
};

/* ---- Ends ------------------------------------------------------------------------------------ */

static void on_link_closed(uv_handle_t *handle)
{
	struct fake_link *link = handle->data;
	struct fake *fake = link->fake;

	if (--link->open > 0) {
		return;
	}
	fake->links[link->number] = NULL;
	redisReaderFree(link->in);
	redisFree(link->honest);
	(void)fclose(link->out);
	free(link->bytes);
	free(link);
	fake->open--;
}

static void end_link(struct fake_link *link, bool reset)
{
	if (link->closing) {
		return;
	}
	link->closing = true;
	uv_close((uv_handle_t *)&link->turns, on_link_closed);
	if (!reset || uv_tcp_close_reset(&link->tcp, on_link_closed) != 0) {
		uv_close((uv_handle_t *)&link->tcp, on_link_closed);
	}
}

static void on_fake_closed(uv_handle_t *handle)
{
	((struct fake *)handle->data)->open--;
}

void fake_free(struct fake *fake)
{
	for (size_t i = 0; i < FAKE_LINKS_MAX; i++) {
		if (fake->links[i]) {
			end_link(fake->links[i], false);
		}
	}
	uv_close((uv_handle_t *)&fake->tcp, on_fake_closed);
	while (fake->open > 0) {
		(void)uv_run(&rig.loop, UV_RUN_ONCE);
	}
	server_do(fake->server, "FLUSHALL");
	free(fake);
}

/* ---- Saying ---------------------------------------------------------------------------------- */

/* Not by libuv: it would raise SIGPIPE, and the library must work in a program that does not ignore
 * that signal. */
static void on_turn(uv_idle_t *turns)
{
	struct fake_link *link = turns->data;
	bool drops = link->fake->cue && link->fake->cue->drop_by_drop;
	size_t left = link->len - link->sent;
	uv_os_fd_t fd = -1;
	ssize_t sent;

	ck_assert_int_eq(uv_fileno((uv_handle_t *)&link->tcp, &fd), 0);
	sent = send(fd, link->bytes + link->sent, drops && left > 1 ? 1 : left,
		    MSG_NOSIGNAL | MSG_DONTWAIT);
	if (sent >= 0) {
		link->sent += (size_t)sent;
	} else if (errno != EAGAIN && errno != EINTR) {
		link->sent = link->len; /* The client has hung up. */
	}
	if (link->sent == link->len) {
		(void)uv_idle_stop(turns);
	}
}

/* What was written to link->out. */
static void send_it(struct fake_link *link)
{
	(void)fflush(link->out);
	if (!link->closing) {
		(void)uv_idle_start(&link->turns, on_turn);
		on_turn(&link->turns);
	}
}

static void write_bytes(FILE *out, const struct fake_bytes *bytes)
{
	if (bytes->head) {
		(void)fwrite(bytes->head, 1,
			     bytes->head_len ? bytes->head_len : strlen(bytes->head), out);
	}
	for (size_t i = 0; i < bytes->times; i++) {
		(void)fputs(bytes->unit, out);
	}
	(void)fputs(bytes->tail ? bytes->tail : "", out);
}

void fake_say(struct fake *fake, bool to_subscribers, const struct fake_bytes *bytes)
{
	for (size_t i = 0; i < FAKE_LINKS_MAX; i++) {
		struct fake_link *link = fake->links[i];

		if (link && (!to_subscribers || link->subscribed)) {
			write_bytes(link->out, bytes);
			send_it(link);
		}
	}
}

/* ---- Hearing --------------------------------------------------------------------------------- */

static bool is(const redisReply *command, size_t i, const char *word)
{
	return i < command->elements && strcasecmp(command->element[i]->str, word) == 0;
}

static bool is_ticket(const redisReply *command, size_t i)
{
	return i < command->elements && command->element[i]->len == TICKET_LEN;
}

/* Scripts are told apart by their keys, and by how many arguments they take. */
static enum fake_at which_script(const redisReply *command)
{
	size_t keys = (size_t)atoi(command->element[2]->str), args = command->elements - 3 - keys;
	const char *second = strrchr(command->element[4]->str, ':');

	if (is(command, 3, "redlock:incarnation")) {
		return AT_ENROL;
	}
	if (keys == 1) {
		return args == 1 || is_ticket(command, 5) ? AT_RELEASE : AT_EXTEND;
	}
	if (second && strcmp(second, ":line") == 0) {
		return args == 0 ? AT_INSPECT : is_ticket(command, 5) ? AT_JOIN : AT_CONFIRM;
	}
	return args == 7 ? AT_FENCED : AT_EXTEND;
}

static enum fake_at what(const redisReply *command)
{
	static const struct {
		const char *name;
		enum fake_at at;
	} names[] = {{"HELLO", AT_HELLO}, {"AUTH", AT_AUTH},	      {"CONFIG", AT_CONFIG},
		     {"SET", AT_SET},	  {"PING", AT_PING},	      {"PTTL", AT_PTTL},
		     {"INFO", AT_INFO},	  {"SUBSCRIBE", AT_SUBSCRIBE}};

	if (is(command, 0, "EVAL") || is(command, 0, "EVALSHA")) {
		return which_script(command);
	}
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (is(command, 0, names[i].name)) {
			return is(command, 1, "replication") ? AT_ROLE : names[i].at;
		}
	}
	return AT_OTHER;
}

static void note_token(struct fake *fake, const redisReply *command)
{
	for (size_t i = 1; i < command->elements; i++) {
		if (command->element[i]->len == FAKE_TOKEN_LEN || is_ticket(command, i)) {
			memcpy(fake->token, command->element[i]->str, FAKE_TOKEN_LEN);
		}
	}
}

/* ---- Answering ------------------------------------------------------------------------------- */

/* What the real server says to it. */
static void ask(const struct fake_link *link, const redisReply *command, FILE *out)
{
	redisReader *reader = redisReaderCreate();
	const char *words[WORDS_MAX];
	size_t lens[WORDS_MAX], i;
	char *sent, bytes[16384];
	void *reply = NULL;
	ssize_t len;

	ck_assert_uint_le(command->elements, WORDS_MAX);
	for (i = 0; i < command->elements; i++) {
		words[i] = command->element[i]->str;
		lens[i] = (size_t)command->element[i]->len;
	}
	len = (ssize_t)redisFormatCommandArgv(&sent, (int)i, words, lens);
	ck_assert_int_eq(write(link->honest->fd, sent, (size_t)len), len);
	redisFreeCommand(sent);
	while (!reply) {
		len = read(link->honest->fd, bytes, sizeof bytes);
		ck_assert_int_gt(len, 0);
		(void)fwrite(bytes, 1, (size_t)len, out);
		redisReaderFeed(reader, bytes, (size_t)len);
		ck_assert_int_eq(redisReaderGetReply(reader, &reply), REDIS_OK);
	}
	freeReplyObject(reply);
	redisReaderFree(reader);
}

/* As servers do that do not know a command. */
static void repeat(const redisReply *command, FILE *out)
{
	fprintf(out,
		"-ERR unknown command '%s', with args beginning with:", command->element[0]->str);
	for (size_t i = 1; i < command->elements; i++) {
		fprintf(out, " '%s'",
			command->element[i]->len < 64 ? command->element[i]->str : "...");
	}
	(void)fputs("\r\n", out);
}

static void play(struct fake_link *link, const struct fake_cue *cue, const redisReply *command)
{
	static const int honest_times[] = {[BEFORE] = 1, [AFTER] = 1, [TWICE] = 2, [PARROT] = 0};
	char *honest = NULL;
	size_t len = 0;
	FILE *file = open_memstream(&honest, &len);

	if (honest_times[cue->manner] > 0 || cue->does_it) {
		ask(link, command, file);
	}
	(void)fclose(file);
	if (cue->manner == INSTEAD || cue->manner == BEFORE) {
		write_bytes(link->out, &cue->say);
	}
	for (int i = 0; i < honest_times[cue->manner]; i++) {
		(void)fwrite(honest, 1, len, link->out);
	}
	if (cue->manner == AFTER) {
		write_bytes(link->out, &cue->say);
	}
	if (cue->manner == PARROT) {
		repeat(command, link->out);
	}
	free(honest);
}

static void then(struct fake_link *link, enum fake_then what_then)
{
	send_it(link);
	link->mute |= what_then == HANG || what_then == DEAF;
	if (what_then == DEAF) {
		(void)uv_read_stop((uv_stream_t *)&link->tcp);
	} else if (what_then == HANG_UP || what_then == BREAK_OFF) {
		end_link(link, what_then == BREAK_OFF);
	}
}

static bool is_cued(struct fake *fake, enum fake_at at)
{
	const struct fake_cue *cue = fake->cue;

	if (!cue || (cue->at != at && cue->also_at != at) ||
	    (cue->times > 0 && fake->played >= cue->times)) {
		return false;
	}
	fake->played++;
	return true;
}

static void answer(struct fake_link *link, const redisReply *command)
{
	struct fake *fake = link->fake;
	enum fake_at at = is(command, 2, "redlock:trial") ? AT_TRY : what(command);

	fake->heard[at]++;
	link->subscribed |= at == AT_SUBSCRIBE;
	note_token(fake, command);
	if (link->mute) {
		return;
	}
	if (is_cued(fake, at)) {
		play(link, fake->cue, command);
		then(link, fake->cue->then);
	} else {
		ask(link, command, link->out);
		send_it(link);
	}
}

static void on_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
	static char bytes[65536];

	(void)handle, (void)suggested;
	*buf = uv_buf_init(bytes, sizeof bytes);
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buf)
{
	struct fake_link *link = stream->data;
	void *command = NULL;

	if (count < 0) {
		end_link(link, false);
	} else {
		redisReaderFeed(link->in, buf->base, (size_t)count);
	}
	while (!link->closing) {
		ck_assert_int_eq(redisReaderGetReply(link->in, &command), REDIS_OK);
		if (!command) {
			return;
		}
		answer(link, command);
		freeReplyObject(command);
	}
}

/* ---- Beginnings ------------------------------------------------------------------------------ */

static void on_connection(uv_stream_t *stream, int status)
{
	struct fake *fake = stream->data;
	struct fake_link *link = calloc(1, sizeof *link);

	ck_assert_int_eq(status, 0);
	ck_assert_ptr_nonnull(link);
	while (fake->links[link->number]) {
		link->number++;
		ck_assert_uint_lt(link->number, FAKE_LINKS_MAX);
	}
	fake->links[link->number] = link;
	fake->open++;
	link->fake = fake;
	link->open = 2;
	link->in = redisReaderCreate();
	link->out = open_memstream(&link->bytes, &link->len);
	link->honest = redisConnectUnix(fake->server->socket_path);
	ck_assert(link->honest && !link->honest->err);
	ck_assert_int_eq(uv_tcp_init(&rig.loop, &link->tcp), 0);
	ck_assert_int_eq(uv_idle_init(&rig.loop, &link->turns), 0);
	link->tcp.data = link->turns.data = link;
	ck_assert_int_eq(uv_accept(stream, (uv_stream_t *)&link->tcp), 0);
	(void)uv_tcp_nodelay(&link->tcp, 1);
	ck_assert_int_eq(uv_read_start((uv_stream_t *)&link->tcp, on_room, on_read), 0);
	fake->heard[AT_ACCEPT]++;
	if (is_cued(fake, AT_ACCEPT)) {
		write_bytes(link->out, &fake->cue->say);
		then(link, fake->cue->then);
	}
}

void fake_cue(struct fake *fake, const struct fake_cue *cue)
{
	fake->cue = cue;
	fake->played = 0;
}

struct fake *fake_new(struct server *server, const struct fake_cue *cue)
{
	struct fake *fake = calloc(1, sizeof *fake);
	struct sockaddr_in address;
	int len = sizeof address;

	ck_assert_ptr_nonnull(fake);
	fake->server = server;
	fake->cue = cue;
	fake->open = 1;
	ck_assert_int_eq(uv_ip4_addr("127.0.0.1", 0, &address), 0);
	ck_assert_int_eq(uv_tcp_init(&rig.loop, &fake->tcp), 0);
	fake->tcp.data = fake;
	ck_assert_int_eq(uv_tcp_bind(&fake->tcp, (struct sockaddr *)&address, 0), 0);
	ck_assert_int_eq(uv_listen((uv_stream_t *)&fake->tcp, 16, on_connection), 0);
	ck_assert_int_eq(uv_tcp_getsockname(&fake->tcp, (struct sockaddr *)&address, &len), 0);
	fake->port = ntohs(address.sin_port);
	return fake;
}
