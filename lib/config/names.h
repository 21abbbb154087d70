/* names.h - the names of settings. */
#ifndef RLK_NAMES_OF_SETTINGS_H
#define RLK_NAMES_OF_SETTINGS_H

enum rlk_setting {
	RLK_SETTING_NODES,
	RLK_SETTING_NODE,
	RLK_SETTING_KEY_FORMAT,
	RLK_SETTING_TLS_CA,
	RLK_SETTING_TLS_CERT,
	RLK_SETTING_TLS_KEY,
	RLK_SETTING_CREDENTIALS_FILE,
	RLK_SETTING_MAX_TTL,
	RLK_SETTING_TTL,
	RLK_SETTING_NODE_TIMEOUT,
	RLK_SETTING_NODE_MAY_CHANGE,
	RLK_SETTING_UNSEEN_FAILOVERS,
	RLK_SETTING_MISMATCH,
	RLK_SETTINGS
};

const char *rlk_setting_name(enum rlk_setting which);
/* RLK_SETTINGS: there is none of that name. */
enum rlk_setting rlk_setting_find(const char *name);
/* The name that was probably meant by an unknown @name; or NULL. */
const char *rlk_setting_near(const char *name);

#endif
