/* spelling.h - writes names and durations as the language of the program does. */
#ifndef RLK_SPELLING_H
#define RLK_SPELLING_H

#include <redlock/redlock.h>

struct rlk_words {
	char text[512];
};

/* The spelling of messages that are worded without a client's options at hand. An instance of the
 * WebAssembly module serves one program, so its host chooses. */
#ifdef __wasm__
extern enum redlock_spelling rlk_usual_spelling;
#else
#define rlk_usual_spelling REDLOCK_SPELLING_C
#endif

/* Returns @name, such as "max_ttl_ms" or "nodes", as a program knows it. */
struct rlk_words rlk_spell_name(enum redlock_spelling spelling, const char *name);

/* Returns @text with each {name} spelled out. It must be the library's own wording, before any
 * path or other input has been put into it. */
struct rlk_words rlk_spell(enum redlock_spelling spelling, const char *text);

/* Returns a duration. In a language that counts milliseconds, @unit follows the number. */
struct rlk_words rlk_spell_ms(enum redlock_spelling spelling, uint32_t ms, const char *unit);

#endif
