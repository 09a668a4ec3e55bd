package cluster

import (
	"encoding/json"
	"fmt"

	"github.com/hashicorp/raft"
)

// configurationFormat is the version of storedRaftConfiguration.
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

func soleVoter(c raft.Configuration, id string) bool {
	found := false
	for _, s := range c.Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		if string(s.ID) != id {
			return false
		}
		found = true
	}
	return found
}

func isMember(c raft.Configuration, id string) bool {
	for _, s := range c.Servers {
		if string(s.ID) == id {
			return true
		}
	}
	return false
}
