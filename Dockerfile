# Weir as a small image: built by the SDK, run without it. The spool lives in /var/lib/weir: mount a volume there.
ARG SDK=mcr.microsoft.com/dotnet/sdk:10.0-noble-aot
# Not the chiseled one: the journal is read through libsystemd, which that has not.
ARG RUNTIME=mcr.microsoft.com/dotnet/runtime-deps:10.0-noble

FROM ${SDK} AS source
WORKDIR /source
COPY . .

FROM source AS build
# For `weir --version`: --build-arg WEIR_COMMIT=$(git rev-parse HEAD)
ARG WEIR_COMMIT
# "quick" skips ahead-of-time compilation: the image builds on a server with 2 GiB, but Weir uses more memory and CPU.
# It is not a stage of its own, because the legacy builder runs every stage that precedes its target.
ARG IMAGE_KIND=native
# "off" starts the native build even if the memory seems too small.
ARG MEMORY_CHECK
RUN deploy/package/publish.sh /weir "--$IMAGE_KIND" && install -d -m 700 /state/weir

FROM ${RUNTIME} AS program
COPY --from=build /weir /usr/lib/weir
COPY --from=build /source/deploy/package/copyright /usr/share/doc/weir/copyright
# For `docker exec` and `kubectl exec`.
ENV PATH=$PATH:/usr/lib/weir
EXPOSE 12345

FROM program AS weir
# Of the user that runs and closed to others, so that a fresh named volume is too.
COPY --from=build --chown=1654:1654 /state /var/lib
USER 1654:1654
VOLUME /var/lib/weir
# The check waits 3 s for the node. The rest of the timeout is for its own start, which is slower in the quick image.
HEALTHCHECK --interval=10s --timeout=8s --start-period=30s CMD ["/usr/lib/weir/weir", "health"]
ENTRYPOINT ["/usr/lib/weir/weir"]
CMD ["run", "/etc/weir/config.alloy", "--storage.path=/var/lib/weir", "--server.http.listen-addr=0.0.0.0:12345"]

# In the place of Alloy's and Promtail's images: a compose file changes its `image:` and nothing else. They run as root, as those do, because
# volumes and logs belong to root there.
#   docker build --target alloy -t weir:alloy .
#   docker build --target promtail -t weir:promtail .
FROM program AS replacement
USER 0:0
# The volume gets a spool that would otherwise end with the container. Any `user:` can create its private folder there, also with `cap_drop: ALL`.
RUN install -d -m 1777 /var/lib/weir
VOLUME /var/lib/weir

FROM replacement AS alloy
RUN ln -s ../lib/weir/weir /usr/bin/alloy
ENTRYPOINT ["/usr/bin/alloy"]
CMD ["run", "/etc/alloy/config.alloy", "--storage.path=/var/lib/alloy/data"]

FROM replacement AS promtail
RUN ln -s ../lib/weir/weir /usr/bin/promtail
ENTRYPOINT ["/usr/bin/promtail"]
CMD ["-config.file=/etc/promtail/config.yml"]

FROM source AS build-writer
ARG WEIR_COMMIT
RUN deploy/package/publish.sh /weir-writer --portable && install -d -m 700 /state/weir-tokens/writers /state/weir-tokens/hosts

# For the writers of a fleet. The program above hands over to the self-contained build, and still answers the health check.
#   docker build --target writer -t weir-writer .
FROM weir AS writer
COPY --from=build-writer /weir-writer /usr/lib/weir-writer
# Fresh volumes that are mounted there belong to the user that runs, so `weir cluster prepare` can fill them.
COPY --from=build-writer --chown=1654:1654 /state /var/lib
# For hosts and writers, and for writers alone.
EXPOSE 12346 12348

# What is built unless a target is named.
FROM weir
