//! Futures side by side. They need no wakers: whatever one of them waits for is there when the statement is advanced again.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

use crate::error::Result;

pub type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The results in the order of the futures, or the first error.
pub fn join<'a, T, F>(futures: impl IntoIterator<Item = F>) -> Boxed<'a, Result<Vec<T>>>
where
    T: Send + 'a,
    F: Future<Output = Result<T>> + Send + 'a,
{
    let mut waiting: Vec<_> = futures.into_iter().map(Box::pin).enumerate().collect();
    let mut results: Vec<Option<T>> = waiting.iter().map(|_| None).collect();
    Box::pin(poll_fn(move |context| {
        for (position, mut future) in std::mem::take(&mut waiting) {
            match future.as_mut().poll(context)? {
                Poll::Ready(result) => results[position] = Some(result),
                Poll::Pending => waiting.push((position, future)),
            }
        }
        match waiting.is_empty() {
            true => Poll::Ready(Ok(results.drain(..).flatten().collect())),
            false => Poll::Pending,
        }
    }))
}

/// Waits until there is a value.
pub fn until<T>(mut value: impl FnMut() -> Option<T>) -> impl Future<Output = T> {
    poll_fn(move |_| value().map_or(Poll::Pending, Poll::Ready))
}
