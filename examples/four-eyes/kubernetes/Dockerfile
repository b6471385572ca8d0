# The context is the folder with the program, built for Linux: docker build -f Dockerfile bin
FROM scratch
COPY four-eyes-webhook /
USER 65532:65532
ENTRYPOINT ["/four-eyes-webhook"]
