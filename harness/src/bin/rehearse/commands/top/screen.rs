//! Uses the whole terminal, and restores it afterwards.

use std::io::{self, Write as _};

use crossterm::cursor::{Hide, MoveTo, Show};
use crossterm::style::Print;
use crossterm::terminal::{
    self, DisableLineWrap, EnableLineWrap, EnterAlternateScreen, LeaveAlternateScreen,
};
use crossterm::{execute, queue};

use super::line::StyledLine;

/// The terminal's second screen. Keys arrive at once, and are not shown. Dropping it restores the terminal.
pub struct Screen {
    /// The size and the lines that were drawn last.
    shown: ((u16, u16), Vec<String>),
}

impl Screen {
    /// Switches to the second screen.
    pub fn open() -> io::Result<Self> {
        // Otherwise, the message of a panic would disappear with the second screen.
        let print_panic = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            restore();
            print_panic(panic);
        }));
        terminal::enable_raw_mode()?;
        let screen = Self {
            shown: Default::default(),
        };
        execute!(io::stdout(), EnterAlternateScreen, DisableLineWrap, Hide)?;
        Ok(screen)
    }

    /// Draws the lines that `lines` returns for the terminal's width and height. They must fill the terminal.
    pub fn draw(&mut self, lines: impl FnOnce(usize, usize) -> Vec<StyledLine>) -> io::Result<()> {
        let size = terminal::size()?;
        let lines = lines(size.0.into(), size.1.into());
        let lines: Vec<String> = lines.iter().map(StyledLine::to_string).collect();
        let mut codes = Vec::new();
        for (row, line) in (0..size.1).zip(&lines) {
            // Writing a line again would remove the user's selection in it.
            if self.shown.0 != size || self.shown.1.get(usize::from(row)) != Some(line) {
                queue!(codes, MoveTo(0, row), Print(line))?;
            }
        }
        self.shown = (size, lines);
        let mut out = io::stdout().lock();
        out.write_all(&codes)?;
        out.flush()
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        restore();
    }
}

/// Errors are ignored: they mean that the terminal is gone.
fn restore() {
    drop(terminal::disable_raw_mode());
    let mut out = io::stdout();
    drop(execute!(out, Show, EnableLineWrap, LeaveAlternateScreen));
}
