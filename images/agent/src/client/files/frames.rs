//! Converts a stream to an HTTP body: only the bytes, or Nomad's JSON frames.

use std::time::Duration;

use axum::body::Body;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::stream;
use serde_json::{Map, Value, json};

use super::follow::{Piece, PieceStream};

/// The interval of empty frames, which show that the stream is still active (`streamHeartbeatRate`).
const HEARTBEAT: Duration = Duration::from_secs(1);

/// Returns only the bytes.
pub(crate) fn plain_body(streamed: PieceStream) -> Body {
    let pieces = stream::unfold(streamed, async |mut streamed| {
        loop {
            match streamed.recv().await? {
                Piece::Data { data, .. } => return Some((data, streamed)),
                Piece::Event { .. } => {}
            }
        }
    });
    Body::from_stream(futures::StreamExt::map(pieces, Ok::<Bytes, std::io::Error>))
}

/// Returns JSON objects that contain the bytes in base64.
pub(crate) fn framed_body(streamed: PieceStream) -> Body {
    let frames = stream::unfold(streamed, async |mut streamed| {
        let frame = match tokio::time::timeout(HEARTBEAT, streamed.recv()).await {
            Ok(Some(piece)) => frame(piece),
            Ok(None) => return None,
            Err(_elapsed) => json!({}),
        };
        Some((Bytes::from(frame.to_string()), streamed))
    });
    Body::from_stream(futures::StreamExt::map(frames, Ok::<Bytes, std::io::Error>))
}

/// Converts a piece to a frame. Empty fields are omitted, as with Go's `omitempty`.
fn frame(piece: Piece) -> Value {
    let mut fields = Map::new();
    match piece {
        Piece::Data { file, offset, data } => {
            fields.insert("Offset".to_owned(), json!(offset));
            fields.insert("Data".to_owned(), json!(STANDARD.encode(data)));
            fields.insert("File".to_owned(), json!(file));
        }
        Piece::Event { file, event } => {
            fields.insert("File".to_owned(), json!(file));
            fields.insert("FileEvent".to_owned(), json!(event));
        }
    }
    Value::Object(fields)
}
