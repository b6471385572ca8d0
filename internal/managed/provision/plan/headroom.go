package plan

import (
	"fmt"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/node/nodewire/headroom"
)

// Only an upgrade depends on the headroom. A full state is the same on every node, so a replacement would not
// help, and governance, joins and backups need no room in it.

// headroomConditions returns the conditions about memory and disks that hold, and old without the others.
// While no node reports, they stay as they are, unless the network is paused.
func headroomConditions(old []model.Condition, d model.Desired, o Observed) (all, kept []model.Condition) {
	if o.Headroom == nil && d.RunningState != model.RunningPaused {
		return nil, old
	}
	if o.Headroom == nil {
		o.Headroom, o.MachineMemory = &headroom.Report{}, driver.Memory{}
	}
	r := o.Headroom
	kept = slices.Clone(old)
	for _, c := range []model.Condition{
		{Type: model.ConditionStoreFull, Status: "True", Reason: "AtLimit", Message: r.Full},
		memoryLow(o),
		{Type: model.ConditionDiskLow, Status: "True", Reason: r.Disk.Reason, Message: r.Disk.Message, Forecast: r.Disk.Forecast},
	} {
		if c.Message == "" {
			kept = slices.DeleteFunc(kept, func(before model.Condition) bool { return before.Type == c.Type })
		} else {
			all = append(all, c)
		}
	}
	return all, kept
}

// memoryLow returns a condition without a message if there is nothing to say. Nodes that were given more than
// their machine has are no fault while they use little of it, as on a laptop.
func memoryLow(o Observed) model.Condition {
	state, m := o.Headroom.Memory, o.MachineMemory
	c := model.Condition{Type: model.ConditionMemoryLow, Status: "True", Reason: state.Reason, Message: state.Message, Forecast: state.Forecast}
	if m.Given <= m.Machine {
		return c
	}
	text := fmt.Sprintf("the nodes of all networks may use more than the machine's %d MiB", m.Machine>>20)
	switch {
	case float64(m.Resident) > headroom.StateShare*float64(m.Machine):
		c.Reason, c.Forecast = model.ReasonOvercommitted, false
		c.Message = text + ", and use most of it, so the kernel can kill one: add memory, or move a network"
	case c.Message == "":
		c.Status, c.Reason = "False", model.ReasonOvercommitted
		c.Message = text + ": lower nodes.memoryBytes before they grow"
	}
	return c
}
