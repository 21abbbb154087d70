/* server_restart_guard.c - since when has a node been remembering? What
 * lib/redis/lua/enrol.lua has a server find out at each log-in. */
#include <string.h>

#include "core/base/hash.h"
#include "core/guard/uptime.h"
#include "sim.h"

static bool is_same(const struct sim_life *a, const struct sim_life *b)
{
	return a->server == b->server && a->process == b->process && a->promotion == b->promotion;
}

/* The data that this client saw the last time is not what is here: a later life is missing. */
static bool has_gone_back(const struct sim_data *data, const struct sim_seen *seen)
{
	unsigned ago = data->life_count - seen->number;

	if (seen->number == 0 || data->listed == 0 || !is_same(&seen->first, &data->first) ||
	    seen->database != data->database) {
		return false; /* It is other data, or new. */
	}
	return seen->number > data->life_count ||
	       (ago < data->listed && !is_same(&seen->last, &data->lives[data->listed - 1 - ago]));
}

/* The life that is listed last is of the same process, which has become a replica and a master
 * again since then, or was promoted by then and is not now. */
static bool is_another_life(const struct sim_data *data, const struct sim_life *life)
{
	const struct sim_life *last = data->lives + data->listed;

	return data->listed > 0 && last[-1].server == life->server &&
	       last[-1].process == life->process && last[-1].promotion != life->promotion;
}

/* It has been a replica since clients last logged in; or no life is listed. */
static bool was_replaced(const struct sim_data *data, const struct sim_life *life)
{
	return life->promotion != 0 && (data->listed == 0 || is_another_life(data, life));
}

static bool was_swapped(const struct sim_data *data, const struct sim_facts *facts)
{
	return data->listed > 0 && data->database != facts->database;
}

static void list_life(struct sim_data *data, const struct sim_life *life, bool goes_on, bool known)
{
	if (known && !goes_on && data->life_count == 0) {
		data->life_count = 1; /* Of a client that keeps no list. */
	}
	if (!goes_on || data->listed == 0) {
		data->first = *life;
		data->listed = 0;
	}
	if (data->listed > 0 && is_same(life, &data->lives[data->listed - 1])) {
		return;
	}
	data->life_count++;
	if (data->listed == SIM_LIVES) {
		memmove(data->lives, data->lives + 1, sizeof data->lives - sizeof *data->lives);
		data->listed--;
	}
	data->lives[data->listed++] = *life;
}

/* True: it has been remembering everything since data->born_us. */
static bool judge(struct sim_data *data, const struct sim_facts *facts, const struct sim_seen *seen,
		  uint64_t now_us)
{
	bool known = data->born_us != 0;
	bool whole = strcmp(data->incarnation, facts->run_id) == 0 ||
		     (data->synced && facts->synced && facts->loaded_all);
	bool goes_on = known && whole && !has_gone_back(data, seen) && !was_swapped(data, facts) &&
		       !was_replaced(data, &facts->life);

	if (!known) {
		data->listed = data->life_count = 0;
	}
	list_life(data, &facts->life, goes_on, known);
	data->database = facts->database;
	if (!goes_on || data->born_us > now_us) {
		data->born_us = now_us;
	}
	return goes_on;
}

static void remember(struct sim_data *data, const struct sim_facts *facts, struct sim_seen *seen)
{
	memset(data->incarnation, 0, sizeof data->incarnation);
	memcpy(data->incarnation, facts->run_id, strlen(facts->run_id));
	data->synced = facts->synced;
	*seen = (struct sim_seen){data->first, facts->life, data->life_count, data->database};
}

bool sim_data_enrol(struct sim_data *data, const struct sim_facts *facts, struct sim_seen *seen,
		    uint64_t now_us)
{
	bool goes_on;

	if (facts->run_id[0] == '\0' && data->born_us != 0) {
		return true; /* Which process it is cannot be told. */
	}
	goes_on = judge(data, facts, seen, now_us);
	remember(data, facts, seen);
	return goes_on;
}

enum sim_admission sim_data_admit(struct sim_data *data, const struct sim_facts *facts,
				  struct sim_seen *seen, const struct sim_word_given *word,
				  uint64_t now_us)
{
	struct sim_data judged = *data;
	bool known = data->born_us != 0;
	bool changed = known && is_another_life(data, &facts->life);
	bool goes_on = judge(&judged, facts, seen, now_us);

	if (known && judged.born_us + word->life_us <= now_us) {
		return SIM_VOTES;
	}
	if (known && (data->evictions.times.harmful_us != 0 || sim_data_has_evicted(data, facts))) {
		return SIM_USED;
	}
	if ((known && !goes_on) || changed || judged.life_count > judged.listed ||
	    (!known && data->listed > 0)) {
		return SIM_USED;
	}
	if (word->age_us == 0) {
		return SIM_NEW;
	}
	*data = judged;
	data->born_us = now_us - word->age_us;
	sim_data_note_evictions(data, facts, false, now_us);
	remember(data, facts, seen);
	return SIM_ADMITTED;
}

void sim_sync_writes(unsigned node)
{
	sim->servers[node].durable = sim->servers[node].data.synced = true;
}

struct sim_facts sim_server_facts(const struct sim_server *server)
{
	return (struct sim_facts){
		.run_id = server->run_id,
		.synced = sim_server_durable(server),
		.loaded_all = server->loaded_all,
		.life = {server->index + 1, server->process, server->promotion},
		.evictions = server->statistics.evictions,
		.was_full = server->was_full,
	};
}

/* So many nodes of the list look new. As lib/redis/admit.c decides. */
bool sim_may_vouch(unsigned new)
{
	return new == sim->node_count;
}

enum sim_admission sim_server_admit(struct sim_server *server, const struct sim_facts *facts,
				    struct sim_seen *seen, const struct sim_word_given *word)
{
	server->statistics.log_ins++; /* That script calls TIME, too. */
	return sim_data_admit(&server->data, facts, seen, word, sim_clock_read(&server->clock));
}

/* A time in the future counts as now. */
static uint64_t born_at(const struct sim_data *data, uint64_t now_us)
{
	return data->born_us < now_us ? data->born_us : now_us;
}

void sim_server_enrol(struct sim_server *server, struct sim_seen *seen, uint64_t heard_ago_us,
		      struct rlk_enrolment *enrolment)
{
	struct sim_data *data = &server->data;
	struct sim_facts facts = sim_server_facts(server);
	uint64_t now_us = sim_clock_read(&server->clock);
	uint64_t uptime_s = now_us / 1000000 - server->started_us / 1000000;
	bool known = data->incarnation[0] != '\0';
	bool is_deleted = !known && (data->listed > 0 || data->record.born_us != 0);
	bool knew_this = seen->number != 0 && is_same(&seen->last, &facts.life);
	struct sim_log_in log_in = {
		.is_rewound = is_deleted || has_gone_back(data, seen) ||
			      was_swapped(data, &facts) || knew_this,
		.was_us = born_at(data, now_us),
		.knew_another = seen->number != 0 && !knew_this,
		.heard_ago_us = heard_ago_us,
	};

	log_in.goes_on = sim_data_enrol(data, &facts, seen, now_us);
	enrolment->history = sim_server_history(server, &log_in);
	enrolment->evictions = sim_data_note_evictions(data, &facts, log_in.goes_on, now_us);
	enrolment->evictions.was_full = facts.was_full;
	enrolment->reading = sim_server_reading(server);
	enrolment->was_replica = server->promotion != 0;
	enrolment->node_now_us = now_us;
	enrolment->born_us = born_at(data, now_us);
	enrolment->ran_us = now_us - rlk_born_by_uptime(0, now_us, uptime_s);
	if (facts.run_id[0] == '\0') {
		enrolment->born_us = rlk_born_by_uptime(enrolment->born_us, now_us, uptime_s);
	} else if (!server->no_scripts) {
		enrolment->origin = rlk_hash(1, (const char *)&data->first, sizeof data->first);
	}
	server->lost_unseen = false;
	sim_server_note_client(server);
}
