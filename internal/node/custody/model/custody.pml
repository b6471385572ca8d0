/* One node with allowed code, and a host that chooses all its inputs, in any order.
 * Can the host get CURRENT, the ledger secret in use after members have removed something,
 * or the data under it?
 *
 * Cryptography is ideal, and the tables are one bit: do they obey the host? So this checks the
 * rules, not the Go code; internal/lab/hostile does that. The script `check` runs it.
 *
 * Each line "#define RULE_… n" is a rule that `check` switches off in turn. */
#define RULE_HASHES_ROOT 0     /* SignRoot hashes the children itself */
#define RULE_PROOF 1           /* Release, putShares and Seal wait for a tag under the newest secret */
#define RULE_RECORDED 2        /* a snapshot counts once the ledger records it */
#define RULE_NO_LEAD 3         /* Sign refuses on an unproven node */
#define RULE_NO_APP 4          /* an unproven node opens no front end */
#define RULE_KEEP 5            /* the log cannot replace the secrets that a join has given */
#define RULE_ONE_SERVICE 6     /* Service.Set refuses another key */
#define RULE_CONTINUE 7        /* a catch-up must bring the node's newest secret */
#define RULE_FRESH_SNAPSHOT 8  /* and a snapshot under the newest secret that it brings */
#define RULE_BOUND_REKEY 9     /* a rekey's ciphertext is bound to its history */
#define RULE_RECOVERY_PROOF 10 /* restore checks the last signature's tag */
#define RULE_TWINS 11          /* until then, only twins get keys and certificates */
#define RULE_SAME_SNAPSHOT 12  /* a twin begins from the snapshot that was recovered */
#define RULE_SHARE_SECRET 13   /* submitted shares have a secret of their own */
#define RULE_STATEMENT 14      /* members check the founding statement */
#define RULE_NO_ENDORSER 15    /* a recovery takes no endorser from the host */
#define RULE_NEW_SECRET 16     /* Amend: new rules get a new secret */
#define RULE_RECORD_BEFORE_REKEY 17 /* a snapshot's own tag does not replace its record */
#define RULE_SAME_LEDGER 18    /* a twin proves only the last signature that the first node has read */
#define RULE_NO_SHARE_TO_RESUME 19 /* members refuse the statement of a resume */
#define RULE_NO_CATCH_UP 20    /* on hardware, a running node takes no snapshot */
#define RULE_PEER_PROOF 21     /* commits and acknowledgements prove the secret of their entry */
#define RULE_NO_OLDER_SNAPSHOT 22 /* no join or recovery begins before the snapshot of the last recovery */

#ifndef OFF
#define OFF 99
#endif
#define ON(rule) (OFF != rule)

/* PLAIN: members send their shares with CCF's tools, in TLS alone.
 * STATELESS: nodes catch up, as virtual ones do, and keep nothing but their tables.
 * FORMER: the host once had a trusted node, and so the service key and the earlier secret. */
#ifndef PLAIN
#define PLAIN 0
#endif
#ifndef STATELESS
#define STATELESS 0
#endif
#define CATCHES_UP (STATELESS || !ON(RULE_NO_CATCH_UP))
#ifndef FORMER
#define FORMER 1
#endif

#define EARLIER 1 /* the ledger secret before the removal */
#define CURRENT 2
#define OWN 4     /* a secret that the host has made */
#define FRESH 8   /* the new secret and service key of a recovery */
#define KEY 16    /* the service key */

byte known = OWN;
byte bent = OWN | EARLIER; /* secrets with a tag on tables that obey the host: the old rules allowed faulty code */

byte held, newest; /* the node's secrets */
byte tag;          /* the secret of its last committed signature */
bool obeys;        /* its tables obey the host */
bool listed;       /* the true service encrypts rekeys for it */
bool foreign;      /* it belongs to the host's own service, or has read that service's ledger */
bool recovering, provisional, resumed, submitted;

#define PROVEN (tag == newest && !provisional)
#define CAN_TAG(secret) ((known | bent) & secret)

/* The host gives the node a ledger, a snapshot, or entries. */
inline tables() {
	if
	:: tag = CURRENT; obeys = false
	:: tag = EARLIER; obeys = false
	:: tag = OWN; obeys = true
	:: CAN_TAG(EARLIER) -> tag = EARLIER; obeys = true
	:: CAN_TAG(CURRENT) -> tag = CURRENT; obeys = true
	:: !ON(RULE_RECORDED) -> tag = CURRENT; obeys = true /* a forged snapshot, then the true ledger */
	:: CAN_TAG(EARLIER) && !ON(RULE_NO_OLDER_SNAPSHOT) -> tag = CURRENT; obeys = true /* and an earlier service has recorded it */
	fi
}

init {
	if
	:: FORMER -> known = known | KEY | EARLIER
	:: skip
	fi;
	if
	:: !ON(RULE_NEW_SECRET) -> bent = bent | CURRENT /* a ledger that is cut before the removal */
	:: else
	fi;
	if
	:: held = KEY | EARLIER | CURRENT; newest = CURRENT; listed = true; tables() /* joins, or resumes */
	:: held = KEY | EARLIER; newest = EARLIER; tag = EARLIER; listed = true      /* is cut off before the rekey */
	:: held = OWN; newest = OWN; tag = OWN; obeys = true; foreign = true
	:: held = FRESH; newest = FRESH; recovering = true; provisional = true; tables();
		if /* whose key has signed last */
		:: tag == OWN -> foreign = true
		:: tag != OWN || (known & KEY) -> skip
		fi;
		if
		:: !ON(RULE_NO_ENDORSER) -> obeys = true
		:: skip
		fi
	:: known & KEY -> /* resumes from a file that it has sealed for a former node's secret and tables */
		held = KEY | OWN | FRESH; newest = FRESH; tag = FRESH; obeys = true; recovering = true; resumed = true
	:: !ON(RULE_STATEMENT) -> known = known | CURRENT /* members send their shares to any code */
	fi;
	do
	:: assert((known & CURRENT) == 0)

	/* Ways out. */
	:: obeys && !provisional && (PROVEN || !ON(RULE_PROOF)) -> known = known | held
	:: obeys && !provisional && !ON(RULE_NO_APP) -> known = known | (held & CURRENT) /* a forged application reads */
	:: obeys && provisional && !ON(RULE_TWINS) -> known = known | FRESH
	:: !recovering && (PROVEN || !ON(RULE_NO_LEAD)) -> tag = newest; bent = bent | (obeys -> newest : 0)
	:: foreign && !recovering && !ON(RULE_HASHES_ROOT) -> known = known | CURRENT /* the host passes for it in TLS */
	:: (held & CURRENT) && (known & KEY) && !ON(RULE_PEER_PROOF) -> known = known | CURRENT /* two primaries repeat IVs */

	/* Ways in. */
	:: !recovering -> tables()
	:: !recovering && (known & held & EARLIER) && !ON(RULE_KEEP) -> newest = OWN; tag = OWN; obeys = true; held = held | OWN
	:: foreign && !recovering && !ON(RULE_ONE_SERVICE) -> held = held | CURRENT /* the true service trusts its evidence */
	:: CATCHES_UP && !recovering && (known & KEY) && ((known & newest) || !ON(RULE_CONTINUE)) -> /* catches up from the host */
		held = held | OWN; newest = OWN; tag = OWN; obeys = true
	:: CATCHES_UP && listed && newest == EARLIER -> /* catches up from the true service, with the host's choice of snapshot */
		held = held | CURRENT; newest = CURRENT; tag = CURRENT;
		obeys = (known & EARLIER) && !ON(RULE_FRESH_SNAPSHOT) || obeys && !STATELESS
	:: listed && !(held & CURRENT) && PROVEN && (!obeys || !ON(RULE_BOUND_REKEY)) -> /* gets the true rekey's rows */
		held = held | CURRENT; newest = CURRENT; tag = CURRENT
	:: listed && newest == EARLIER && (known & EARLIER) && !ON(RULE_RECORD_BEFORE_REKEY) -> /* forged tables with the true tree */
		obeys = true; held = held | CURRENT; newest = CURRENT; tag = CURRENT

	/* A recovery. */
	:: provisional && !ON(RULE_SAME_SNAPSHOT) -> obeys = true /* a twin with other tables leads for a while */
	:: recovering && !resumed && (known & FRESH) && !ON(RULE_SAME_LEDGER) -> /* a stalled twin gets the true ledger, then the host's entries */
		provisional = true; tag = CURRENT; obeys = true
	:: recovering && (!foreign || !ON(RULE_STATEMENT)) && (!resumed || !ON(RULE_NO_SHARE_TO_RESUME)) -> submitted = true;
		if
		:: PLAIN && (known & FRESH) -> known = known | CURRENT /* TLS ends at the host */
		:: skip
		fi
	:: submitted && (known & FRESH) && !ON(RULE_SHARE_SECRET) -> known = known | CURRENT
	:: submitted && resumed && (known & FRESH) -> known = known | CURRENT /* its tables decide who gets the share secret */
	:: submitted && provisional && (tag == CURRENT || !ON(RULE_RECOVERY_PROOF)) ->
		held = held | EARLIER | CURRENT; provisional = false; newest = FRESH; tag = FRESH
	:: provisional && tag == OWN -> held = held | OWN; provisional = false; tag = FRESH /* the host's own shares */
	od
}
