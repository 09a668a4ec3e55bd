// Package stat implements the advisor's statistics: error clustering, failure
// correlation, slowdown detection, timeout estimation and load forecasting. It
// performs no I/O.
//
// Tests bound each method's error rate on synthetic data with known ground truth.
package stat
