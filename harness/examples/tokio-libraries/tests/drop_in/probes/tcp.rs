//! Uses both ends of a loopback connection.

use std::io;

use super::tokio::io::{AsyncReadExt, AsyncWriteExt, Interest};
use super::tokio::net::{TcpListener, TcpStream};

pub async fn probe() -> io::Result<Vec<String>> {
    let mut lines = Vec::new();
    macro_rules! observe {
        ($($value:expr),*) => { $(lines.push(format!("{}: {:?}", stringify!($value), $value));)* };
    }
    let kind = |error: io::Error| error.kind();

    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = ("127.0.0.1", listener.local_addr()?.port());
    observe!(TcpListener::bind(address).await.map(drop).map_err(kind));

    let mut client = TcpStream::connect(address).await?;
    let (mut server, peer) = listener.accept().await?;
    observe!(peer == client.local_addr()?, client.peer_addr()? == server.local_addr()?);
    observe!(client.nodelay(), client.set_nodelay(true), client.nodelay(), client.set_ttl(9), client.ttl());

    let mut bytes = [0; 3];
    observe!(server.try_read(&mut bytes).map_err(kind));
    observe!(server.ready(Interest::READABLE | Interest::WRITABLE).await?.is_readable());
    client.split().1.write_all(b"abcdefg").await?;
    observe!(server.peek(&mut bytes).await, bytes, server.read_u8().await);
    observe!(server.readable().await, server.try_read(&mut bytes), bytes);
    observe!(server.split().0.read_exact(&mut bytes).await, bytes);

    // A full send buffer becomes writable when the peer reads.
    let mut sent_bytes = 0;
    while let Ok(count) = client.try_write(&[0; 1 << 16]) {
        sent_bytes += count;
    }
    let mut received = vec![0; sent_bytes];
    tokio::try_join!(client.writable(), server.read_exact(&mut received))?;

    let (mut reader, mut writer) = client.into_split();
    observe!(writer.write_u8(1).await, writer.shutdown().await);
    observe!(server.read_to_end(&mut received).await, server.write_u8(2).await, reader.read_u8().await);

    let (_server_reader, server_writer) = server.into_split();
    drop(server_writer);
    observe!(reader.read_to_end(&mut received).await);
    Ok(lines)
}
