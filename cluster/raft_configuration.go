package cluster

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

const configurationFormat = 1

// storedRaftConfiguration is the Raft membership as persisted in Storage.
type storedRaftConfiguration struct {
	Format  int                `json:"format"`
	Index   uint64             `json:"index"` // index of the configuration entry
	Servers []storedRaftServer `json:"servers"`
}

type storedRaftServer struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
}

func encodeConfiguration(index uint64, c raft.Configuration) []byte {
	stored := storedRaftConfiguration{Format: configurationFormat, Index: index}
	for _, s := range c.Servers {
		stored.Servers = append(stored.Servers, storedRaftServer{string(s.ID), string(s.Address), s.Suffrage == raft.Voter})
	}
	b, err := json.Marshal(stored)
	if err != nil {
		panic("cluster: encode configuration: " + err.Error()) // unreachable for these field types
	}
	return b
}

func decodeConfiguration(b []byte) (uint64, raft.Configuration, error) {
	var stored storedRaftConfiguration
	var c raft.Configuration
	if err := json.Unmarshal(b, &stored); err != nil {
		return 0, c, corruptf("decode stored Raft configuration: %v", err)
	}

	if stored.Format != configurationFormat {
		return 0, c, fmt.Errorf("stored configuration has format %d, but this build supports %d", stored.Format, configurationFormat)
	}

	for _, s := range stored.Servers {
		suffrage := raft.Nonvoter
		if s.Voter {
			suffrage = raft.Voter
		}
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(s.ID), Address: raft.ServerAddress(s.Address), Suffrage: suffrage})
	}
	return stored.Index, c, nil
}

func voterSet(c raft.Configuration) map[string]bool {
	voters := make(map[string]bool)
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			voters[string(s.ID)] = true
		}
	}
	return voters
}

func isSoleVoter(c raft.Configuration, id string) bool {
	voters := voterSet(c)
	return len(voters) == 1 && voters[id]
}

func isMember(c raft.Configuration, id string) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool { return string(s.ID) == id })
}
