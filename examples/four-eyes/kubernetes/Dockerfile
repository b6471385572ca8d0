# The context is the directory with the binary, built for Linux: docker build -f Dockerfile bin
FROM scratch
COPY four-eyes-webhook /
USER 65532:65532
ENTRYPOINT ["/four-eyes-webhook"]
