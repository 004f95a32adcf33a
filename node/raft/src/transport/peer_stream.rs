//! A lane to one peer, from the dialling side: one long stream, redialled for ever, with a bounded queue in front.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use kotoba_proto::v1::{Frame, RaftMessage};
use rand::Rng;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use super::dial::{CONNECT_TIMEOUT, DialError, Dialer};
use super::positions::LanePositions;
use super::{FRAME_MESSAGES, FRAME_QUEUE, LANE_QUEUE, frames, gather};

/// First pause after a failed attempt; doubles up to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
/// How often the log says again that a peer is not reached.
const REMIND_EVERY: Duration = Duration::from_secs(10 * 60);
/// A peer that comes back is found within this time.
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// Which stream a lane opens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LaneKind {
    Control,
    Replicate,
}

/// What is known of the link under a lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    /// The first attempt is under way: worth a short wait.
    Connecting,
    Up,
    /// Since when: the first of the attempts that failed, or the end of what was up.
    Down(Instant),
}

/// What happened to the link under a lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkNews {
    Up,
    /// It was up, or could have been.
    Lost,
}

/// Takes what comes back on a lane.
pub trait Answers: Send + Sync + 'static {
    fn answer(&self, message: RaftMessage);

    /// The stream is gone: nothing that was asked will be answered.
    fn disconnected(&self);
}

/// The sending end of a lane.
pub struct PeerStream {
    queue: mpsc::Sender<RaftMessage>,
    link: watch::Receiver<Link>,
}

impl PeerStream {
    /// Makes a lane and the task that runs it until dropped.
    pub fn new(
        dialer: Dialer,
        positions: LanePositions,
        answers: Arc<dyn Answers>,
        on_news: impl Fn(LinkNews) + Send + Sync + 'static,
    ) -> (Self, impl Future<Output = ()> + Send) {
        let (queue, messages) = mpsc::channel(LANE_QUEUE);
        let (link_sender, link) = watch::channel(Link::Connecting);
        let driver = Driver {
            dialer,
            kind: positions.kind,
            positions,
            messages,
            answers,
            link: link_sender,
            absence: Absence::default(),
        };
        (PeerStream { queue, link }, driver.run(on_news))
    }

    /// Whether the lane carries messages now; waits only for a first attempt to connect.
    pub async fn is_up(&self) -> bool {
        let mut link = self.link.clone();
        let known = link.wait_for(|link| *link != Link::Connecting).await;
        known.is_ok_and(|link| *link == Link::Up)
    }

    /// As [`PeerStream::is_up`], and where it is down gives it a moment to come up.
    pub async fn comes_up_within(&self, patience: Duration) -> bool {
        let mut link = self.link.clone();
        let up = link.wait_for(|link| *link == Link::Up);
        tokio::time::timeout(patience, up).await.is_ok_and(|link| link.is_ok())
    }

    /// How long the link has been down; none where it is not.
    pub fn down_for(&self) -> Option<Duration> {
        match *self.link.borrow() {
            Link::Down(since) => Some(since.elapsed()),
            Link::Connecting | Link::Up => None,
        }
    }

    /// Queues a message; false where the lane is closed.
    pub async fn send(&self, message: RaftMessage) -> bool {
        self.queue.send(message).await.is_ok()
    }

    /// Queues a message if there is room.
    pub fn try_send(&self, message: RaftMessage) -> bool {
        self.queue.try_send(message).is_ok()
    }
}

struct Driver {
    dialer: Dialer,
    kind: LaneKind,
    positions: LanePositions,
    messages: mpsc::Receiver<RaftMessage>,
    answers: Arc<dyn Answers>,
    link: watch::Sender<Link>,
    absence: Absence,
}

/// The loss of a peer as the log tells it: once, again at long intervals, and that the peer is back.
#[derive(Default)]
struct Absence {
    /// Since when nothing reaches the peer, and when that was last told.
    told: Option<(Instant, Instant)>,
}

#[derive(Debug, PartialEq, Eq)]
enum AbsenceNews {
    Begins,
    /// For so long.
    GoesOn(Duration),
}

impl Absence {
    /// What to tell of one more attempt that failed.
    fn go_on(&mut self, now: Instant) -> Option<AbsenceNews> {
        let Some((since, told)) = &mut self.told else {
            self.told = Some((now, now));
            return Some(AbsenceNews::Begins);
        };
        if now - *told < REMIND_EVERY {
            return None;
        }
        *told = now;
        Some(AbsenceNews::GoesOn(now - *since))
    }

    /// How long it was, where it was told of.
    fn end(&mut self, now: Instant) -> Option<Duration> {
        self.told.take().map(|(since, _)| now - since)
    }
}

impl Driver {
    async fn run(mut self, on_news: impl Fn(LinkNews) + Send + Sync) {
        let mut pause = FIRST_PAUSE;
        loop {
            let result = tokio::time::timeout(CONNECT_TIMEOUT * 2, self.connect()).await;
            match result.unwrap_or(Err(DialError::Timeout(self.dialer.to))) {
                Ok((requests, answers)) => {
                    self.report_up();
                    pause = FIRST_PAUSE;
                    self.link.send_replace(Link::Up);
                    on_news(LinkNews::Up);
                    self.pump(requests, answers).await;
                    tracing::debug!(member = %self.dialer.to, lane = ?self.kind, "link is down");
                }
                Err(error) => self.report(&error),
            }
            if self.down() {
                on_news(LinkNews::Lost);
            }
            // Spread, so that members that lost a peer together do not dial it together.
            let spread = rand::rng().random_range(0.5..1.0);
            tokio::time::sleep(pause.mul_f64(spread)).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    /// The lanes to a peer come and go together, so one speaks for both.
    fn report(&mut self, error: &DialError) {
        let news = match self.kind {
            LaneKind::Control if !matches!(error, DialError::Cut(_)) => self.absence.go_on(Instant::now()),
            LaneKind::Control | LaneKind::Replicate => None,
        };
        let member = self.dialer.to;
        match news {
            Some(AbsenceNews::Begins) => tracing::warn!(%member, %error, "a member is not reached; dialling on"),
            Some(AbsenceNews::GoesOn(length)) => {
                tracing::warn!(%member, for_s = length.as_secs(), %error, "a member is still not reached");
            }
            None => tracing::debug!(%member, lane = ?self.kind, %error, "a member is still not reached"),
        }
    }

    fn report_up(&mut self) {
        let member = self.dialer.to;
        match self.absence.end(Instant::now()) {
            Some(length) => tracing::info!(%member, after_s = length.as_secs(), "a member is reached again"),
            None => tracing::debug!(%member, lane = ?self.kind, "link is up"),
        }
    }

    async fn connect(&self) -> Result<(mpsc::Sender<Frame>, Streaming<Frame>), DialError> {
        let mut client = self.dialer.connect().await?;
        let (requests, stream) = mpsc::channel(FRAME_QUEUE);
        let first = Frame {
            envelope: Some(self.dialer.envelope()),
            ..Frame::default()
        };
        requests.try_send(first).expect("the queue is new and has room");
        let stream = ReceiverStream::new(stream);
        let answer = match self.kind {
            LaneKind::Control => client.control(stream).await,
            LaneKind::Replicate => client.replicate(stream).await,
        };
        match answer {
            Ok(answers) => Ok((requests, answers.into_inner())),
            Err(status) => Err(DialError::Refused {
                member: self.dialer.to,
                reason: status.message().to_owned(),
            }),
        }
    }

    /// Runs both directions until one ends. They are apart so that a full window in one cannot stop the other.
    async fn pump(&mut self, requests: mpsc::Sender<Frame>, mut incoming: Streaming<Frame>) {
        let (dialer, messages, answers) = (&self.dialer, &mut self.messages, &self.answers);
        let positions = &self.positions;
        let outgoing = async move {
            let mut batch = Vec::with_capacity(FRAME_MESSAGES);
            while gather(messages, &mut batch).await && !dialer.is_cut() {
                for frame in frames(batch.drain(..)) {
                    if requests.send(positions.put_on(frame)).await.is_err() {
                        return;
                    }
                }
            }
        };
        let incoming = async move {
            while let Ok(Some(frame)) = incoming.message().await
                && !dialer.is_cut()
            {
                positions.take_from(&frame);
                frame.messages.into_iter().for_each(|message| answers.answer(message));
            }
        };
        tokio::select! {
            () = outgoing => {}
            () = incoming => {}
        }
    }

    /// Fails the waiting calls, and the messages that are queued for the lost stream. Says whether the link was taken for up
    /// until now.
    fn down(&mut self) -> bool {
        let is_news = |link: &mut Link| match link {
            Link::Down(_) => false,
            Link::Connecting | Link::Up => {
                *link = Link::Down(Instant::now());
                true
            }
        };
        let is_news = self.link.send_if_modified(is_news);
        self.answers.disconnected();
        while self.messages.try_recv().is_ok() {}
        is_news
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_loss_of_a_peer_is_told_once_and_again_at_long_intervals() {
        let mut absence = Absence::default();
        let start = Instant::now();
        let dialled = |seconds: u64| start + Duration::from_secs(seconds);
        let told: Vec<_> = (0..1_500).filter_map(|second| absence.go_on(dialled(second))).collect();
        let after = |minutes: u64| AbsenceNews::GoesOn(Duration::from_secs(minutes * 60));
        assert_eq!(told, [AbsenceNews::Begins, after(10), after(20)]);
        assert_eq!(absence.end(dialled(1_500)), Some(Duration::from_secs(1_500)));
        assert_eq!(absence.end(dialled(1_600)), None);
    }
}
