FROM python:3-slim AS build
RUN apt-get update && apt-get install --yes --no-install-recommends gcc libc6-dev
COPY library /library
RUN pip wheel --wheel-dir /wheels /library

FROM python:3-slim
COPY --from=build /wheels /wheels
RUN pip install /wheels/*.whl
COPY examples/library/worker.py /
CMD ["python", "/worker.py"]
