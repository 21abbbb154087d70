/* line.h - a line of a settings file, taken apart; pure. */
#ifndef RLK_LINE_H
#define RLK_LINE_H

enum rlk_line_kind {
	RLK_LINE_EMPTY,	  /* Or a comment. */
	RLK_LINE_SETTING, /* "name = value". */
	RLK_LINE_URLS,	  /* It goes on with a list that began above. */
	RLK_LINE_OTHER
};

/* Both point into the line, which is changed in place. */
struct rlk_line {
	char *name;  /* In small letters, with hyphens. */
	char *value; /* All behind the "=". */
};

enum rlk_line_kind rlk_line_split(struct rlk_line *line, char *text);

/* The value without quotes, blanks around it and a comment behind it. Returns NULL, or what is
 * wrong. */
const char *rlk_line_unwrap(struct rlk_line *line);

#endif
