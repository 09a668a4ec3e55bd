package combinations_test

import (
	"math/rand/v2"

	"github.com/escapement-go/scheduler"
)

// drawEditions decides which releases of each host name the edition: none, all, or a random
// half, so that deploys add and remove it. It has its own generator, so the rest of a seed's
// plan does not depend on it.
func (p *plan) drawEditions(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 2027))
	kind := rng.IntN(3)
	if kind == 0 {
		return
	}
	p.drawn["WithEdition"], p.drawn["WithoutDataDir"] = true, true
	for _, h := range p.hosts {
		h.editions = ^uint64(0)
		if kind == 2 {
			h.editions = rng.Uint64()
		}
	}
}

// editionOptions returns the edition of h in a generation, if it has one.
func (h *host) editionOptions(generation uint64) []scheduler.Option {
	if h.editions>>(generation%64)&1 == 0 {
		return nil
	}
	return []scheduler.Option{scheduler.WithEdition(2027), scheduler.WithoutDataDir()} // a later WithDataDir overrides it
}
