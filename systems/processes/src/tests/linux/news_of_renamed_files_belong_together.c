// A rename produces one inotify event for each name, and both events have the same cookie. File synchronization tools
// such as Syncthing and lsyncd rely on the cookie.
#include <fcntl.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <unistd.h>

int main(void) {
    int watcher = inotify_init1(IN_NONBLOCK);
    printf("nothing yet: %d\n", (int)read(watcher, &(char[100]){0}, 100));
    inotify_add_watch(watcher, ".", IN_MOVE | IN_CREATE | IN_DELETE | IN_MODIFY);
    int file = open("first", O_CREAT | O_WRONLY, 0600);
    write(file, "text", 4);
    rename("first", "second");
    rename("second", "third");
    unlink("third");
    char events[4096];
    int size = read(watcher, events, sizeof events);
    unsigned last_cookie = 0;
    for (char *cursor = events; cursor < events + size; cursor += sizeof(struct inotify_event) + ((struct inotify_event *)cursor)->len) {
        struct inotify_event *event = (void *)cursor;
        printf("%x %s%s\n", event->mask, event->name, event->cookie && event->cookie == last_cookie ? " is the same" : "");
        last_cookie = event->cookie;
    }
}
