package page

import (
	"slices"
	"strings"
	"time"

	"report/faults"
	"report/history"
	"report/runs"
)

// Fault explains one kind of fault. Its name is that of the logs and the pictures.
type Fault struct{ Name, Happens string }

var machineFaults = []Fault{
	{"kill", "The target is killed with SIGKILL"},
	{"kill a majority", "A majority of the nodes is killed, including the target"},
	{"stop", "The target is told to exit with SIGTERM"},
	{"freeze", "The target is frozen with SIGSTOP, and later continues"},
	{"power cut", "The target's machine falls silent, and its filesystem loses everything that the kernel has not written yet"},
	{"power cut of all", "All machines lose power at once"},
	{"fall behind", "The target is killed, and misses up to 12 MB of writes"},
	{"full disk", "Another file takes all free space on the target's disk, and clients then write up to 12 MB"},
	{"all disks full", "The disks of all nodes fill up in the same way"},
	{"damaged file", "A file of the target gets flipped bits, a block of zeros or a missing end. " +
		"In kvd, the name of a key on disk is altered too. The node is later replaced"},
	{"lost disk", "The target is killed, and replaced by an empty node"},
	{"remove and add a member", "The target is replaced by an empty node while it still runs"},
}

var networkFaults = []Fault{
	{faults.Isolate, "The target is cut off from the other nodes, but clients still reach it"},
	{"unplug", "The target is cut off from the other nodes and from the clients"},
	{"isolate two", "The target and one other node are cut off from the rest. The two are a majority of three nodes, but a minority of five"},
	{"bridge", "The nodes are split into two groups, except for one node that still reaches both"},
	{"all apart", "No node can reach any other node"},
	{"random cuts", "Links between the nodes are cut at random, some in only one direction"},
	{"cannot send", "The target hears the other nodes, but they do not hear it"},
	{"cannot receive", "The other nodes hear the target, but it does not hear them"},
	{"connections reset", "The other nodes see their connections to the target break, but the target notices nothing. " +
		"So two nodes may both think that they lead"},
	{"replies vanish", "The target gets the requests of clients and gateways, but its replies never arrive"},
	{"slow links", "All packets take up to 200 ms, and overtake each other"},
	{"lossy links", "Packets vanish at random, up to 30 % of them"},
}

// additionalFaults cannot be done to all systems, so the comparison leaves them out.
var additionalFaults = []Fault{
	{faults.Gateway, "All gateways are killed with SIGKILL"},
	{faults.Clock, "The wall clocks of some nodes jump ahead and back, by anything from seconds to many hours"},
	{faults.Upgrade, "One node restarts with the tested release in place of the previous one. The last step upgrades the gateways, and finalizes the upgrade"},
}

func (Report) MachineFaults() []Fault    { return machineFaults }
func (Report) NetworkFaults() []Fault    { return networkFaults }
func (Report) AdditionalFaults() []Fault { return additionalFaults }

// LostAt has the names of the faults during or after which a lost write was acknowledged, or just before which.
func (all Runs) LostAt() map[string]bool {
	const justBefore = 500 * time.Millisecond
	names := map[string]bool{}
	all.eachFault(func(result runs.Result, fault history.Fault, until time.Duration) {
		if slices.ContainsFunc(result.Lost, func(at time.Duration) bool { return at >= fault.Begin-justBefore && at < until-justBefore }) {
			names[fault.Name] = true
		}
	})
	return names
}

// WhoLost names the compared systems that have lost writes in this kind of fault.
func (r Report) WhoLost(fault string) string {
	var names []string
	for _, all := range r.Systems() {
		if all.LostAt()[fault] {
			names = append(names, all.System())
		}
	}
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
