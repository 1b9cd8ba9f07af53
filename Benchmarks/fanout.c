// fanout HOST PORT GETPATH PUTPATH WATCHERS ROUNDS
//
// Parks a blocking query for GETPATH on each of WATCHERS connections, writes the key at PUTPATH ROUNDS times, and prints for each
// round how long after the write the answers arrived. With 0 rounds, the queries wait until it is killed.
// If PUTPATH is a number, the server is etcd: GETPATH is a key that each connection watches through gRPC, and PUTPATH is the port of
// its HTTP gateway, through which the key `key` is written.
// It is C because a slower client would be what is measured.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

typedef struct { int fd; size_t have; char buffer[2048]; double arrived; unsigned long index; } Watcher;

static double now(void) { struct timespec t; clock_gettime(CLOCK_MONOTONIC, &t); return t.tv_sec + t.tv_nsec / 1e9; }
static int compare(const void *a, const void *b) { double d = *(double *)a - *(double *)b; return d < 0 ? -1 : d > 0; }

static int dial(const char *host, int port) {
  int fd = socket(AF_INET, SOCK_STREAM, 0), one = 1;
  struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(port) };
  inet_pton(AF_INET, host, &to.sin_addr);
  for (int n = 0; connect(fd, (struct sockaddr *)&to, sizeof to); n++) {
    if (n > 50) { perror("connect"); exit(1); }
    usleep(20000);
  }
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  return fd;
}

// One whole response in the buffer? Its length, else 0. Takes X-Consul-Index on the way.
static size_t whole(Watcher *w) {
  w->buffer[w->have] = 0;
  char *end = strstr(w->buffer, "\r\n\r\n");
  if (!end) return 0;
  char *index = strcasestr(w->buffer, "\r\nx-consul-index:");
  if (index && index < end) w->index = strtoul(index + 17, NULL, 10);
  char *length = strcasestr(w->buffer, "\r\ncontent-length:");
  size_t head = end + 4 - w->buffer;
  if (length && length < end) { size_t all = head + strtoul(length + 17, NULL, 10); return w->have >= all ? all : 0; }
  char *last = strstr(end, "0\r\n\r\n");
  return last ? (size_t)(last + 5 - w->buffer) : 0;
}

static void ask(Watcher *w, const char *host, const char *path) {
  char text[512];
  int n = snprintf(text, sizeof text, "GET %s%cindex=%lu&wait=120s HTTP/1.1\r\nHost: %s\r\n\r\n", path, strchr(path, '?') ? '&' : '?', w->index, host);
  w->have = 0; w->arrived = 0;
  if (write(w->fd, text, n) != n) { perror("write"); exit(1); }
}

// Consumes the complete frames of HTTP/2 in the buffer. Was one of them a DATA frame?
static int has_message(Watcher *w) {
  int found = 0;
  unsigned char *frame = (unsigned char *)w->buffer;
  for (size_t size; w->have >= 9 && w->have >= (size = 9 + (frame[1] << 8 | frame[2])); memmove(frame, frame + size, w->have -= size))
    found |= frame[3] == 0;
  return found;
}

// A gRPC call of Watch, which lasts for all rounds. The headers are HPACK's literals, and the message is WatchRequest.create_request.key.
static void watch(Watcher *w, const char *key) {
  static const char start[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" "\0\0\0\4\0\0\0\0\0" "\0\0\0\4\1\0\0\0\0";
  static const char headers[] = "\x83\x86" "\4\x19/etcdserverpb.Watch/Watch" "\1\4etcd" "\x0f\x10\x10" "application/grpc" "\0\2te\x08trailers";
  char length = strlen(key);
  char head[] = { 0, 0, sizeof headers - 1, 1, 4, 0, 0, 0, 1 };
  char data[] = { 0, 0, length + 9, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, length + 4, 10, length + 2, 10, length };
  struct iovec parts[] = { { (char *)start, sizeof start - 1 }, { head, sizeof head }, { (char *)headers, sizeof headers - 1 },
                           { data, sizeof data }, { (char *)key, length } };
  if (writev(w->fd, parts, 5) < 0) { perror("write"); exit(1); }
}

int main(int argc, char **argv) {
  if (argc != 7) { fprintf(stderr, "usage: fanout HOST PORT GETPATH PUTPATH WATCHERS ROUNDS\n"); return 2; }
  const char *host = argv[1], *get = argv[3], *put = argv[4];
  int port = atoi(argv[2]), count = atoi(argv[5]), rounds = atoi(argv[6]), gateway = atoi(put);
  Watcher *watchers = calloc(count, sizeof *watchers), writer = { 0 };
  int poll = epoll_create1(0);
  for (int n = 0; n < count; n++) {
    watchers[n].fd = dial(host, port);
    watchers[n].index = 0;
    struct epoll_event event = { .events = EPOLLIN, .data.u32 = n };
    epoll_ctl(poll, EPOLL_CTL_ADD, watchers[n].fd, &event);
  }
  writer.fd = dial(host, gateway ? gateway : port);
  double *times = malloc(sizeof *times * count);
  for (int round = -1; round < rounds; round++) {               // round -1 fetches the current index
    for (int n = 0; n < count; n++) {
      watchers[n].arrived = 0;
      if (!gateway) ask(&watchers[n], host, get);
      else if (round < 0) watch(&watchers[n], get);
    }
    double sent = now();
    if (round >= 0) {
      usleep(1500000);                                          // let every query park
      char text[512];
      int size = gateway
        ? snprintf(text, sizeof text, "POST /v3/kv/put HTTP/1.1\r\nHost: %s\r\nContent-Length: 33\r\n\r\n{\"key\":\"a2V5\",\"value\":\"round%03d\"}", host, round)
        : snprintf(text, sizeof text, "PUT %s HTTP/1.1\r\nHost: %s\r\nContent-Length: 8\r\n\r\nround%03d", put, host, round);
      sent = now();
      if (write(writer.fd, text, size) != size) { perror("write"); return 1; }
    }
    int left = count;
    struct epoll_event events[1024];
    while (left > 0) {
      int ready = epoll_wait(poll, events, 1024, 30000);
      if (ready <= 0) { fprintf(stderr, "round %d: %d watchers got no answer in 30 s\n", round, left); return 1; }
      double at = now();
      for (int e = 0; e < ready; e++) {
        Watcher *w = &watchers[events[e].data.u32];
        ssize_t got = read(w->fd, w->buffer + w->have, sizeof w->buffer - 1 - w->have);
        if (got <= 0) { fprintf(stderr, "a watcher was disconnected\n"); return 1; }
        w->have += got;
        if (!w->arrived && (gateway ? has_message(w) : whole(w))) { w->arrived = at; left--; }
      }
    }
    if (round < 0) continue;
    char sink[4096];
    if (read(writer.fd, sink, sizeof sink) <= 0) return 1;
    for (int n = 0; n < count; n++) times[n] = watchers[n].arrived - sent;
    qsort(times, count, sizeof *times, compare);
    printf("round %d watchers %d first_ms %.2f p50_ms %.2f p99_ms %.2f last_ms %.2f\n", round, count,
           times[0] * 1e3, times[count / 2] * 1e3, times[(size_t)(count * 0.99)] * 1e3, times[count - 1] * 1e3);
    fflush(stdout);
  }
  if (rounds == 0) {
    for (int n = 0; n < count; n++) ask(&watchers[n], host, get);
    pause();
  }
  return 0;
}
