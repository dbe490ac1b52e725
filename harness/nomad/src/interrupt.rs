//! Lets other code end a run early, e.g. after ctrl-C or at a test's deadline.

use tokio::sync::watch;

/// The sending side, which interrupts.
#[derive(Debug)]
pub struct Interrupter(watch::Sender<bool>);

/// The receiving side. All clones receive the interrupt.
#[derive(Clone, Debug)]
pub struct Interrupt(Option<watch::Receiver<bool>>);

impl Interrupt {
    /// Returns both sides.
    pub fn new() -> (Interrupter, Self) {
        let (sender, receiver) = watch::channel(false);
        (Interrupter(sender), Self(Some(receiver)))
    }

    /// Returns a receiving side that is never interrupted.
    pub fn never() -> Self {
        Self(None)
    }

    /// Returns whether there was an interrupt.
    pub fn is_raised(&self) -> bool {
        self.0.as_ref().is_some_and(|raised| *raised.borrow())
    }

    /// Waits for an interrupt.
    pub async fn raised(&self) {
        if let Some(mut raised) = self.0.clone()
            && raised.wait_for(|raised| *raised).await.is_ok()
        {
            return;
        }
        // The sending side is gone, so there can be no interrupt.
        std::future::pending().await
    }
}

impl Interrupter {
    /// Interrupts the run.
    pub fn interrupt(&self) {
        self.0.send_replace(true);
    }
}
