//! Where the scenarios of `rehearse run` run, with the options that only that place has.

use std::path::Path;

use nomad_harness::failure::Failure;
use rehearse_cluster::local::ClusterRequest;

use super::RunArgs;
use crate::live::{AttachArgs, Where};
use crate::options::cluster::ClusterArgs;
use crate::options::engines;

pub(super) enum RunKind<'a> {
    New(NewOptions<'a>),
    /// A local cluster with this name.
    Existing(&'a str),
    Live(LiveOptions<'a>),
    /// The workers of a fleet create clusters. Nothing is submitted unless the user has confirmed it.
    Fleet {
        is_confirmed: bool,
    },
}

/// The options for new clusters on this machine.
pub(super) struct NewOptions<'a> {
    pub target: Option<Where>,
    pub cluster: &'a ClusterArgs,
    pub snapshot: Option<&'a Path>,
    /// How many clusters may exist at the same time.
    pub most: Option<u16>,
}

pub(super) struct LiveOptions<'a> {
    pub target: Where,
    pub attach: &'a AttachArgs,
    pub replaceable_jobs: &'a [String],
    pub stop_machines: bool,
}

impl<'a> RunKind<'a> {
    /// The options of the other kinds were refused or dropped before: see `command_line/effect/`.
    pub(super) fn of(args: &'a RunArgs) -> Self {
        if let Some(target) = args.target.filter(|target| target.is_live()) {
            Self::Live(LiveOptions {
                target,
                attach: &args.attach,
                replaceable_jobs: &args.replace_job,
                stop_machines: args.stop_machines,
            })
        } else if args.fleet.fleet {
            Self::Fleet {
                is_confirmed: args.attach.yes,
            }
        } else if let Some(name) = &args.on {
            Self::Existing(name)
        } else {
            // A worker of a fleet has reserved the resources of one cluster.
            let of_worker = args.fleet.share.is_some().then_some(1);
            Self::New(NewOptions {
                target: args.target,
                cluster: &args.cluster,
                snapshot: args.upgrade.snapshot.as_deref(),
                most: args.jobs.or(of_worker),
            })
        }
    }

    pub(super) fn is_dry_run(&self) -> bool {
        match self {
            Self::New(_) | Self::Existing(_) => false,
            Self::Live(live) => !live.attach.yes,
            Self::Fleet { is_confirmed } => !is_confirmed,
        }
    }

    /// Returns whether the cluster is there before the command.
    pub(super) fn has_cluster(&self) -> bool {
        matches!(self, Self::Existing(_) | Self::Live(_))
    }
}

impl NewOptions<'_> {
    pub(super) fn request(&self) -> Result<ClusterRequest, Failure> {
        self.cluster.request(engines::runtime(self.target)?)
    }
}
