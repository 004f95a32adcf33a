"""The checkers. Each is a pure function from the transactions of one workload to their anomalies."""
