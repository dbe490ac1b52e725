//! The standard input and output of a command in a container, as one stream.

use std::io;

use bollard::container::LogOutput;
use bollard::errors::Error;
use bollard::exec::StartExecResults;
use bollard::models::ExecConfig;
use bytes::Bytes;
use futures::StreamExt as _;
use tokio_util::io::StreamReader;

use super::{Docker, ask};
use crate::docker::{DockerError, ExecStream};

const ACTION: &str = "run a command in container";

impl Docker {
    pub(super) async fn start_with_input(
        &self,
        id: &str,
        command: &[String],
    ) -> Result<ExecStream, DockerError> {
        let config = ExecConfig {
            attach_stdin: Some(true),
            attach_stdout: Some(true),
            attach_stderr: Some(true),
            cmd: Some(command.to_vec()),
            ..ExecConfig::default()
        };
        let made = ask(ACTION, id, self.client.create_exec(id, config)).await?;
        let started = ask(ACTION, id, self.client.start_exec(&made.id, None)).await?;
        let StartExecResults::Attached { output, input } = started else {
            unreachable!("the command was not started detached");
        };
        let output = StreamReader::new(output.map(standard_output));
        Ok(tokio::io::join(Box::pin(output), input))
    }
}

fn standard_output(piece: Result<LogOutput, Error>) -> io::Result<Bytes> {
    match piece.map_err(io::Error::other)? {
        LogOutput::StdErr { message } => {
            Err(io::Error::other(String::from_utf8_lossy(&message).trim()))
        }
        piece => Ok(piece.into_bytes()),
    }
}
