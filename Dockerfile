# Builds the container image from source: docker build --tag duckduckgoose .
FROM debian:12 AS build
WORKDIR /clone
COPY scripts/bootstrap scripts/lib.sh scripts/
RUN scripts/bootstrap package

# The compiler's input comes first, so that a change to any other file does not recompile it.
COPY CMakeLists.txt CMakePresets.json ./
COPY bench/CMakeLists.txt bench/*.cpp bench/
COPY cmake cmake
COPY library library
COPY packaging/CMakeLists.txt packaging/
COPY simulator simulator
COPY src src
RUN bash -c 'source scripts/lib.sh && build_programs release duckduckgoose duckduckgoose-static'

COPY . .
RUN scripts/package --built && mkdir /archive /empty && \
  tar -xf build/release/package/*.tar.gz -C /archive --strip-components=1

# The same image as packaging/Containerfile; tests/packaging/clone_test.py compares the two.
FROM scratch
COPY --from=build /archive/duckduckgoose /usr/bin/
COPY --from=build /archive/LICENSE /archive/licences /usr/share/doc/duckduckgoose/
LABEL org.opencontainers.image.title="DuckDuckGoose" \
  org.opencontainers.image.description="Leader election and automatic failover for Linux" \
  org.opencontainers.image.licenses="Apache-2.0"

# A new volume inherits the owner of this directory. Not every builder applies USER to WORKDIR.
COPY --from=build --chown=65532:65532 /empty /data
USER 65532:65532
WORKDIR /data
VOLUME /data
ENV DUCK_DATA=/data
EXPOSE 4001

# A node that responds is healthy even if there is no goose (leader): a restart would not help.
HEALTHCHECK --interval=10s CMD ["duckduckgoose", "members"]
ENTRYPOINT ["duckduckgoose"]
