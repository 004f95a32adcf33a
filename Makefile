# What a person types. `make help` lists it; each target is one line here and a script where it needs more.

.DEFAULT_GOAL := help
.PHONY: help dev plans test sim integration e2e soak soak-release soak-status check docs fix bench release up down generate console clean

help: ## List the targets
	@sed -n 's/^\([a-z0-9-]*\):.*## /  \1\t/p' $(MAKEFILE_LIST) | expand -t 15

dev: bin/kotoba ## A three-member database on this machine, without Kubernetes (ctrl-c ends it)
	bin/kotoba dev

test: ## Test the database, the operator and a cluster of real processes; needs only Rust and a C compiler
	scripts/test.sh test

sim: ## Simulate clusters under faults with new seeds (SEEDS=20); SEED=n repeats one run with its trace
	scripts/sim.sh new_seeds_pass

check: ## Check the format, lints, licences, generated files, manual and chart
	scripts/check.sh

integration: ## Test clusters under faults, the simulation, earlier releases, Neo4j's drivers and the tools
	scripts/test.sh integration

e2e: ## Test the operator and the database on a real Kubernetes
	scripts/test.sh e2e

soak: ## The checks that are too long for CI; PARTS='model faults' runs only those parts
	scripts/soak.sh $(PARTS)

soak-release: ## The checks that are reserved for a release, on a release build
	scripts/soak.sh --release $(PARTS)

soak-status: ## Print which parts of the soak hold for HEAD
	scripts/soak.sh --status

docs: ## Build the manual as a searchable book in target/book
	scripts/docs.sh

fix: generate ## Format, apply lint suggestions, write generated files
	cargo fmt --all
	cargo clippy-all --fix --allow-dirty --allow-staged

bench: ## Measure against the goals, side by side with Neo4j and etcd, and write bench/RESULTS.md; for example ARGS='--delay-ms 1'
	scripts/bench.sh $(ARGS)

plans: ## Rewrite the expected query plans in node/cypher/tests/plans
	KOTOBA_REWRITE_PLANS=1 cargo test-all --test it plans::

release: ## Write what people install into dist/: binaries, image archives, the chart, checksums
	scripts/release.sh

generate: ## Write crds/, the chart's copy of it, docs/settings.md and docs/reference/ from the code
	scripts/generate.sh

console: ## Write node/console/dist from its sources; needs Node.js
	scripts/console.sh build

up: ## A real three-node Kubernetes with the operator and a sample cluster, left running
	kind-test/up.sh

down: ## Remove what `make up` made
	kind-test/down.sh

.PHONY: bin/kotoba
bin/kotoba:
	KOTOBA_PROFILE=$${KOTOBA_PROFILE:-quick} scripts/build.sh kotoba

clean:
	cargo clean
	rm -rf bin dist
