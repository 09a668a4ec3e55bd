package reconcile

var WithLegacyMerge = (*Config).withLegacyMerge
