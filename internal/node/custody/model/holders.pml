/* Rule 7: a service key on its way through nodes, by joins and sealed resumes. The host chooses
 * the tables, and so who is trusted, and whom an outsider asks.
 *
 * Can a virtual node get the key from a node with good code? Can the outsider accept a node whose
 * key has come through the host's hands? Holders off that way can stay hidden: see the threat model. */
#define RULE_CEILING 0       /* checkCeiling: no keys without hardware evidence */
#define RULE_KEEPS_CEILING 1 /* SetCeiling: a resume keeps the ceiling, whatever the host wants */
#define RULE_PASSES_RECORD 2 /* inherit: the record goes with the key, and is in no table */
#define RULE_NOTES_GIVER 3   /* inherit: a recipient adds the code of its giver */
#define RULE_SIGNED_RECORD 4 /* inherit: the giver's node key has signed the record, for this recipient */
#define RULE_SEALS_RECORD 5  /* inheritSealed: a resume keeps the record, and notes the sealer's firmware */

#ifndef OFF
#define OFF 99
#endif
#define ON(rule) (OFF != rule)

#define GOOD 1    /* code and firmware that the outsider's policy accepts */
#define FAULTY 2  /* attested, and obeys the host */
#define VIRTUAL 4

byte holder; /* of the key, the last so far */
byte record; /* the holder's */
bool ceiling = true;
bool exposed; /* the host has had the key */

init {
	byte next;
	if :: holder = GOOD :: holder = FAULTY :: holder = VIRTUAL fi;
	record = holder; exposed = holder != GOOD;
	do
	/* The outsider asks the holder, whose own evidence it checks. */
	:: holder == GOOD && record == GOOD -> assert(!exposed)

	/* The host's code tells any record, and may drop the ceiling. */
	:: holder != GOOD -> record = GOOD; ceiling = false

	/* A join. */
	:: if :: next = GOOD :: next = FAULTY :: next = VIRTUAL fi;
		if
		:: holder == GOOD && next == VIRTUAL && ceiling && ON(RULE_CEILING) -> skip
		:: else ->
			assert(exposed || next != VIRTUAL);
			if
			:: !ON(RULE_PASSES_RECORD) -> record = 0
			:: exposed && !ON(RULE_SIGNED_RECORD) -> record = 0; holder = GOOD /* the host responds, with a good node's evidence */
			:: skip
			fi;
			record = record | next | (ON(RULE_NOTES_GIVER) -> holder : 0);
			holder = next; exposed = exposed || next != GOOD
		fi

	/* A resume: the same code opens the file, perhaps on firmware that is better than the sealer's. */
	:: holder != VIRTUAL ->
		record = GOOD | (ON(RULE_SEALS_RECORD) -> record | holder : 0); holder = GOOD;
		ceiling = ceiling && ON(RULE_KEEPS_CEILING)
	od
}
