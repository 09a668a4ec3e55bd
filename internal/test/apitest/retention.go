package apitest

// ProductionRetention replaces the unlimited retention of package schedulertest, which hides
// faults that appear once history has been deleted.
var ProductionRetention = Root.DefaultRetention()
