//! Generates the gRPC service without `protoc`. A service from a `.proto` file works the same way.

use tonic_build::manual::{Builder, Method, Service};

fn main() {
    let method = Method::builder()
        .name("execute")
        .route_name("Execute")
        .input_type("super::Command")
        .output_type("super::Reply")
        .codec_path("tonic_prost::ProstCodec");
    let service = Service::builder().name("Registers").package("example").method(method.build());

    Builder::new().compile(&[service.build()]);
}
