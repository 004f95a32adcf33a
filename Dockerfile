# This file builds three images. Those of the database and the operator hold only one static program and its notices.
#
#   docker build -t kotoba:dev .
#   docker build -t kotoba-operator:dev --target operator .
#   docker build -t kotoba-standalone:dev --target standalone .
#
# `--build-arg KOTOBA_PROFILE=quick` builds a slower database in a fraction of the time.
# kind-test/cluster/build-image.sh needs no base image, because it replaces the stage `build` with a folder of programs.
# The tests use dynamically linked programs, so kind-test appends a stage with their libraries to a copy of this file.
# With Docker, kind-test supplies no notices. They are therefore copied by a pattern, which may match nothing.

FROM rust:1.95-bookworm AS build
ARG KOTOBA_PROFILE=release
WORKDIR /source
COPY . .
RUN ./scripts/build-release.sh /
RUN apt-get update && apt-get install --yes --no-install-recommends python3
RUN ./scripts/notices.py kotoba >/kotoba.notices && ./scripts/notices.py kotoba-operator >/kotoba-operator.notices
RUN ./scripts/container-files.sh /kotoba /standalone

FROM scratch AS operator
COPY --from=build /kotoba-operator /kotoba-operator
COPY --from=build /kotoba-operator.notice[s] /licenses/NOTICES.txt
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/kotoba-operator"]
CMD ["run"]

# This image replaces Neo4j's. It starts as root by default, because Docker creates a missing folder of a bind mount for root.
FROM scratch AS standalone
COPY --from=build /standalone/ /
ENV PATH=/bin
VOLUME /data
EXPOSE 7474 7687
ENTRYPOINT ["/bin/kotoba"]
CMD ["container"]

# The last stage is the default target.
FROM scratch AS node
COPY --from=build /kotoba /kotoba
COPY --from=build /kotoba.notice[s] /licenses/NOTICES.txt
USER 65532:65532
# These are the ports for members, HTTP, Bolt and gRPC clients.
EXPOSE 7600 7680 7687 7700
ENTRYPOINT ["/kotoba"]
CMD ["serve"]
