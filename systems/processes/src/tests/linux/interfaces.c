// getifaddrs reports the name, state and addresses of each interface. Node.js, Go and Java servers use it to find their
// own addresses.
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>

int main(void) {
    struct ifaddrs *interfaces;
    int external_count = 0;
    printf("asked: %d\n", getifaddrs(&interfaces));
    for (struct ifaddrs *entry = interfaces; entry; entry = entry->ifa_next) {
        if (!entry->ifa_addr || entry->ifa_addr->sa_family != AF_INET) continue;
        struct sockaddr_in *address = (void *)entry->ifa_addr, *mask = (void *)entry->ifa_netmask;
        int is_running = (entry->ifa_flags & (IFF_UP | IFF_RUNNING)) == (IFF_UP | IFF_RUNNING);
        if (entry->ifa_flags & IFF_LOOPBACK) {
            printf("%s %s/%08x runs: %d\n", entry->ifa_name, inet_ntoa(address->sin_addr), ntohl(mask->sin_addr.s_addr), is_running);
        } else {
            external_count += is_running;
        }
    }
    printf("reached from others: %d\n", external_count > 0);
    struct if_nameindex *first = if_nameindex();
    printf("the first is number %u, %s\n", first->if_index, first->if_name);
}
