//! `inspect_image` takes options since bollard 0.22, and Cargo does not tell a crate which version it has chosen. So the
//! compiler picks the call that fits.

use bollard::Docker;
use bollard::query_parameters::InspectImageOptions;

/// A version of `Docker::inspect_image`. `Options` only keeps the two implementations apart.
pub(super) trait InspectImage<'a, Options, Response> {
    fn call_without_options(self, client: &'a Docker, reference: &'a str) -> Response;
}

impl<'a, Method, Response> InspectImage<'a, (), Response> for Method
where
    Method: FnOnce(&'a Docker, &'a str) -> Response,
{
    fn call_without_options(self, client: &'a Docker, reference: &'a str) -> Response {
        self(client, reference)
    }
}

impl<'a, Method, Response> InspectImage<'a, InspectImageOptions, Response> for Method
where
    Method: FnOnce(&'a Docker, &'a str, Option<InspectImageOptions>) -> Response,
{
    fn call_without_options(self, client: &'a Docker, reference: &'a str) -> Response {
        self(client, reference, None)
    }
}
