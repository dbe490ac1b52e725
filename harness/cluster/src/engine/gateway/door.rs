//! Connects a container to the gateway through Docker's API, so that it needs no network.
//!
//! A program in the container prints each request as `NUMBER METHOD URL`, and waits for the file `NUMBER`. The method
//! `NAME` asks for a host's certificate. User data can replace that program, so all checks are on this side.

use std::collections::BTreeSet;
use std::sync::Mutex;

use futures::TryStreamExt as _;
use rehearse_nomad::tls::CertificateAuthority;

use super::{PackageGateway, Unfetched};
use crate::docker::{AgentRuntime, DockerError, ExecChunk, archive};

const FOLDER: &str = "/rehearse/door";
const LINE_MAX: usize = 16 * 1024;
const PARALLEL: usize = 4;

impl PackageGateway {
    /// Answers a running container until it ends. It must wait for `/rehearse/door/ready`. Adds what could not be
    /// fetched to `missed`, with the reason.
    pub async fn serve(
        &self,
        docker: &dyn AgentRuntime,
        id: &str,
        missed: &Mutex<BTreeSet<String>>,
    ) -> Result<(), DockerError> {
        let authority = &CertificateAuthority::new("global", time::OffsetDateTime::now_utc())
            .expect("the name is valid");
        let programs = [
            ("ca.crt", authority.pair().certificate.as_bytes()),
            ("door.py", include_bytes!("door.py")),
            ("door.pl", include_bytes!("door.pl")),
        ];
        upload(docker, id, &programs).await?;
        let command = ["/bin/sh", "-c", include_str!("door.sh")].map(str::to_owned);
        let mut open_line = Vec::new();
        let output = docker.exec(id, &command).await?.output;
        let lines = output
            .map_ok(move |output| futures::stream::iter(whole_lines(&mut open_line, output)))
            .try_flatten();
        lines
            .try_for_each_concurrent(PARALLEL, |line| async move {
                let Some((number, method, url)) = parse(&line) else {
                    return Ok(());
                };
                let answer = self
                    .answer(authority, method, url)
                    .await
                    .unwrap_or_else(|why| {
                        let address = url.split('?').next().unwrap_or_default().escape_debug();
                        missed
                            .lock()
                            .expect("it is not poisoned")
                            .insert(format!("`{address}` ({why})"));
                        Vec::new()
                    });
                upload(
                    docker,
                    id,
                    &[
                        (&number.to_string(), &answer),
                        (&format!("{number}.done"), b""),
                    ],
                )
                .await
            })
            .await
    }

    async fn answer(
        &self,
        authority: &CertificateAuthority,
        method: &str,
        url: &str,
    ) -> Result<Vec<u8>, Unfetched> {
        if method != "NAME" {
            return self.fetch(method, url).await;
        }
        self.check_host(url)?;
        let pair = authority
            .server_leaf(vec![url.to_owned()])
            .or(Err(Unfetched::Address))?;
        Ok(format!("{}{}", pair.certificate, pair.key).into_bytes())
    }
}

fn parse(line: &str) -> Option<(u32, &str, &str)> {
    let mut words = line.split(' ');
    Some((words.next()?.parse().ok()?, words.next()?, words.next()?))
}

fn whole_lines(open_line: &mut Vec<u8>, output: ExecChunk) -> Vec<Result<String, DockerError>> {
    let mut lines = Vec::new();
    let ExecChunk::Out(bytes) = output else {
        tracing::debug!(text = %String::from_utf8_lossy(output.bytes()), "error of the door");
        return lines;
    };
    for byte in bytes {
        if byte == b'\n' {
            lines.push(Ok(
                String::from_utf8_lossy(&std::mem::take(open_line)).into_owned()
            ));
        } else if open_line.len() < LINE_MAX {
            open_line.push(byte);
        }
    }
    lines
}

async fn upload(
    docker: &dyn AgentRuntime,
    id: &str,
    files: &[(&str, &[u8])],
) -> Result<(), DockerError> {
    let files = Vec::from_iter(
        files
            .iter()
            .map(|(name, data)| (format!("{FOLDER}/{name}"), *data)),
    );
    let tar = archive::of_files(
        0,
        0o600,
        files.iter().map(|(path, data)| (path.as_str(), *data)),
    );
    docker.upload(id, tar).await
}
