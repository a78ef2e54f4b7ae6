// SPDX-License-Identifier: GPL-3.0-or-later

package node

import (
	"testing"
	"time"
)

// A second id would be a member that never starts, and ranges would wait for it.
func TestLateQuestionOfTheFirstNodeGetsNoSecondID(t *testing.T) {
	first := Info{ID: 1, Address: "kw-0", StartedAt: time.Now()}
	n := &Node{gossip: &gossip{self: 2, infos: map[int]Info{1: first}}}
	id, err := n.identityOf(t.Context(), &JoinArgs{Address: first.Address, Nonce: nonceOf(first.StartedAt)})
	if id != 1 || err != nil {
		t.Fatalf("got id %d, error %v", id, err)
	}
}
