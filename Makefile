# What a person types. `make help` lists it; each target is one line here and a script where it needs more.

.DEFAULT_GOAL := help
.PHONY: help dev plans test soak check fix bench release up down generate console clean

help: ## List the targets
	@sed -n 's/^\([a-z-]*\):.*## /  \1\t/p' $(MAKEFILE_LIST) | expand -t 12

dev: bin/kotoba ## A three-member database on this machine, without Kubernetes (ctrl-c ends it)
	bin/kotoba dev

test: ## Checks, the tests of all crates, the console in a browser, then the end-to-end tests on a real Kubernetes
	scripts/test.sh

soak: ## The checks that are too long for `make test`; PARTS='model faults' runs only those parts
	scripts/soak.sh $(PARTS)

check: ## Format, lints, unit tests, generated files; never writes
	scripts/check.sh

fix: generate ## Format, apply lint suggestions, write generated files
	cargo fmt --all
	cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged

bench: ## Measure against the goals, side by side with etcd, and write bench/RESULTS.md; for example ARGS='--delay-ms 1'
	scripts/bench.sh $(ARGS)

plans: ## Rewrite the expected query plans in node/cypher/tests/plans
	KOTOBA_REWRITE_PLANS=1 cargo test --locked -p kotoba-cypher --test it plans::

release: ## Write what people install into dist/: binaries, image archives, the chart, checksums
	scripts/release.sh

generate: ## Write crds/, the chart's copy of it, docs/settings.md and docs/reference/ from the code
	scripts/generate.sh

console: ## Write console/dist from its sources; needs Node.js
	scripts/console.sh build

up: ## A real three-node Kubernetes with the operator and a sample cluster, left running
	KOTOBA_PROFILE=quick scripts/build-release.sh bin
	kind-test/up.sh

down: ## Remove what `make up` made
	kind-test/down.sh

.PHONY: bin/kotoba
bin/kotoba:
	KOTOBA_PROFILE=quick scripts/build-release.sh bin kotoba

clean:
	cargo clean
	rm -rf bin dist
