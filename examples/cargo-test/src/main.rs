//! A small service. `shop serve` answers HTTP, and `shop invoice` is a batch job.

use std::env;
use std::error::Error;

use axum::{Router, http::HeaderMap, routing::get};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let currency = env::var("CURRENCY")?;
    assert!(!currency.is_empty(), "the configuration has no currency");
    match env::args().nth(1).as_deref() {
        Some("serve") => serve().await?,
        Some("invoice") => {
            let items: u32 = env::var("NOMAD_META_items")?.parse()?;
            println!("{} {currency}", 5 * u64::from(items));
        }
        _ => return Err("expected `serve` or `invoice`".into()),
    }
    Ok(())
}

async fn serve() -> Result<(), Box<dyn Error>> {
    let (version, instance) = (env::var("VERSION")?, env::var("NOMAD_ALLOC_ID")?);
    println!("version {version} starts");
    let routes = Router::new()
        .route("/health", get(async move || instance))
        .route("/version", get(async move || version))
        .route("/orders", get(orders));
    let port: u16 = env::var("NOMAD_PORT_http")?.parse()?;
    let mut stop = signal(SignalKind::terminate())?;
    let server = axum::serve(TcpListener::bind(("0.0.0.0", port)).await?, routes);
    let stopped = async move { stop.recv().await.unwrap_or_default() };
    Ok(server.with_graceful_shutdown(stopped).await?)
}

async fn orders(headers: HeaderMap) -> String {
    let customer = headers.get("customer").and_then(|name| name.to_str().ok());
    format!("no orders for {}", customer.unwrap_or("guests"))
}
