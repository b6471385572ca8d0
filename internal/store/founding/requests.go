package founding

import "synod/internal/store/tables"

// RequestTables have the members' signed requests, and what else makes a change routine.
var RequestTables = []string{tables.COSEHistory, tables.Proposals, tables.ProposalsInfo, tables.MemberAcks, tables.Foundings}
