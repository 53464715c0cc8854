//! Retransmits lost segments with exponential backoff until the connection times out. See RFC 6298 and RFC 9293.

use std::time::Duration;

use netsplit_runtime::platform::tcp_timers::{ACK_TIMEOUT, MIN_RTO, backoff, syn_backoff};

use super::carrier::{Carrier, ScheduledStep};
use super::flow::{Segment, Side};
use super::{Hosts, Links, NetworkEvent, Way};
use crate::{Error, Refusal};

/// The interval between checks of idle connections.
pub(super) const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl Carrier {
    /// Marks all of a side's segments in flight as lost, and schedules their retransmission. The retransmission is no
    /// later than `deadline`, the time at which the program's own timeout expires.
    pub(super) fn mark_lost(&mut self, now: Duration, side: Side, deadline: Option<Duration>) {
        let Some(flow) = self.flows.get_mut(&side) else { return };
        flow.in_flight.iter_mut().for_each(|in_flight| in_flight.arrives_at = None);

        let is_syn_ack = flow.in_flight.front().is_some_and(|lost| matches!(lost.segment, Segment::SynAck));
        let is_handshake = !flow.is_established || is_syn_ack;
        // Each repeated SYN also repeats the SYN-ACK.
        let delay = if is_handshake { syn_backoff(flow.loss_count) } else { backoff(MIN_RTO, flow.loss_count) };
        let retransmit_at = now + delay;
        flow.loss_count += 1;
        self.schedule_step(
            deadline.map_or(retransmit_at, |deadline| deadline.clamp(now, retransmit_at)),
            ScheduledStep::Retransmit(side),
        );
    }

    pub(super) fn retransmit(
        &mut self,
        now: Duration,
        side: Side,
        hosts: &mut impl Hosts,
        links: &mut impl Links,
    ) -> Result<(), Error> {
        let Some(flow) = self.flows.get_mut(&side) else { return Ok(()) };
        if flow.can_receive_ack(now, links) {
            flow.unacknowledged_since = None;
        }
        let first_lost_segment = flow.in_flight.front().filter(|in_flight| in_flight.arrives_at.is_none());
        let Some(unacknowledged_since) =
            flow.unacknowledged_since.or(first_lost_segment.map(|in_flight| in_flight.sent_at))
        else {
            return Ok(());
        };
        let user_timeout = side.user_timeout(hosts);
        let deadline = unacknowledged_since + user_timeout.unwrap_or(ACK_TIMEOUT);
        if now >= deadline {
            return self.time_out_connection(side, hosts);
        }
        let Some(first_lost_segment) = first_lost_segment else {
            self.schedule_step(deadline.min(now + IDLE_CHECK_INTERVAL), ScheduledStep::Retransmit(side));
            return Ok(());
        };
        let arrival_time = flow.transmit(now, &first_lost_segment.segment, links);
        flow.report_retransmission(self.tap, now, arrival_time.is_some());
        match arrival_time {
            None => self.mark_lost(now, side, Some(deadline)),
            Some(arrival_time) => {
                flow.in_flight.iter_mut().for_each(|in_flight| in_flight.arrives_at = Some(arrival_time));
                self.schedule_step(arrival_time, ScheduledStep::Arrival(side));
            }
        }
        Ok(())
    }

    /// Ends a side's connection because its peer did not respond.
    pub(super) fn time_out_connection(&mut self, side: Side, hosts: &mut impl Hosts) -> Result<(), Error> {
        let was_established = self.flows.remove(&side).is_some_and(|flow| flow.is_established);
        match side {
            Side::Program(end) if was_established => hosts.expire(end)?,
            Side::Program(end) => hosts.refuse(end, Refusal::TimedOut),
            Side::Client(client) if was_established => self.client_events.push(NetworkEvent::Closed(client)),
            Side::Client(client) => self.client_events.push(NetworkEvent::Failed(client, Refusal::TimedOut)),
            Side::Kernel(_) => {}
        }
        Ok(())
    }

    /// Handles the acknowledgment of a segment that this side sent at `sent_at`. The acknowledgment is lost if the
    /// reverse link is partitioned.
    pub(super) fn acknowledge(&mut self, now: Duration, side: Side, sent_at: Duration, links: &impl Links) {
        let Some(flow) = self.flows.get_mut(&side) else { return };
        flow.loss_count = 0;
        if flow.can_receive_ack(now, links) {
            flow.last_received_at = now;
        } else if flow.unacknowledged_since.is_none() {
            flow.unacknowledged_since = Some(sent_at);
            self.schedule_step(now + MIN_RTO, ScheduledStep::Retransmit(side));
        }
    }

    /// Ends idle connections whose keepalive probes (`SO_KEEPALIVE`) have timed out, or have reached a machine that no
    /// longer knows the connection.
    pub(super) fn check_keepalives(
        &mut self,
        now: Duration,
        hosts: &mut impl Hosts,
        links: &mut impl Links,
    ) -> Result<(), Error> {
        let (mut timed_out_sides, mut probed_sides) = (Vec::new(), Vec::new());
        for (&side, flow) in self.flows.iter_mut().filter(|(_, flow)| flow.is_established) {
            let Side::Program(end) = side else { continue };
            let Some((idle_timeout, probe_timeout)) =
                hosts.timeouts(end).idle.filter(|(idle_timeout, _)| now >= flow.last_received_at + *idle_timeout)
            else {
                continue;
            };
            let is_peer_off =
                self.nodes_by_address.get(flow.remote_address.ip()).is_some_and(|&node| hosts.is_off(node));
            let is_link_open = flow.way(now, links) == Way::Open;
            if !is_peer_off && is_link_open && flow.can_receive_ack(now, links) {
                flow.last_received_at = now;
                probed_sides.push((side, flow.peer));
            } else if now >= flow.last_received_at + idle_timeout + probe_timeout {
                timed_out_sides.push(side);
            }
        }
        for (side, peer) in probed_sides {
            let is_half_open = matches!(peer, Some(peer @ Side::Program(_)) if !self.flows.contains_key(&peer));
            if is_half_open {
                self.respond_from_kernel(now, side, Segment::Reset, links);
            }
        }
        self.next_idle_check = (!self.flows.is_empty()).then_some(now + IDLE_CHECK_INTERVAL);
        timed_out_sides.into_iter().try_for_each(|side| self.time_out_connection(side, hosts))
    }
}

#[cfg(test)]
mod tests {
    use super::super::flow::{Flow, InFlightSegment};
    use super::*;

    #[test]
    fn a_lost_handshake_has_its_own_timers() {
        for (segment, peer, expected_ms) in [
            (Segment::Syn, None, [1000, 2000, 3000, 4000, 5000, 7000, 11_000]),
            (Segment::SynAck, Some(Side::Kernel(1)), [1000, 2000, 3000, 4000, 5000, 7000, 11_000]),
            (Segment::Bytes(vec![1]), Some(Side::Kernel(1)), [200, 600, 1400, 3000, 6200, 12_600, 25_400]),
        ] {
            let address = "10.0.0.1:80".parse().unwrap();
            let mut flow = Flow::new(Duration::ZERO, address, address, peer);
            flow.in_flight.push_back(InFlightSegment { sent_at: Duration::ZERO, arrives_at: None, segment });

            let mut now = Duration::ZERO;
            for expected_ms in expected_ms {
                let mut carrier = Carrier::default();
                carrier.flows.insert(Side::Kernel(0), flow);
                carrier.mark_lost(now, Side::Kernel(0), None);

                now = carrier.next().unwrap();
                assert_eq!(now, Duration::from_millis(expected_ms));
                flow = carrier.flows.remove(&Side::Kernel(0)).unwrap();
            }
        }
    }
}
