package charter

// compareHistory finds encryption keys that have come and gone since the founding. The founders' own
// constitution may count the operator's vote, and the operator is active before them. It can then give
// itself a key, take a share, and restore all that the charter names. The shipped constitution prevents that.
func (c *check) compareHistory() {
	if c.charter.Operator == nil || c.charter.OwnConstitution == "" {
		return
	}
	c.warn("the network has your own constitution. If that counts the operator's vote, the operator decides alone until a founder is active, " +
		"and this check cannot find all that it may do. Use the voting rules of the managed constitution")
	if c.charter.Operator.Share || c.first == nil || c.result.Differs(StageFounding) {
		return
	}
	const what = "the encryption keys that members have had since the founding"
	if c.in.History == nil {
		c.notCompared(what + ": synod charter check compares them")
		return
	}
	history := c.in.History()
	if !history.Complete {
		c.differs(StagePresent, FieldEncryptionKey, "the node does not show %s: synod ledger verify --governance lists them", what)
	}
	for _, key := range history.Keys {
		if key.From > 1 && key.Until != 0 { // the first keys and the present ones have their own comparisons
			c.differs(StagePresent, FieldEncryptionKey, "from transaction %d to %d, member %s had the key %s, whose holder may have got a recovery share",
				key.From, key.Until, string(key.Member), key.Fingerprint)
		}
	}
}
