//! The way from one process to the bucket. The bucket is consistent and loses nothing, but requests fail, hang, or take
//! effect after their sender has given up.

use super::world::{Defect, Dice, World};
use crate::inventory::{CLAIMS, INCOMPLETE};
use crate::objects::{WAL, is_in};
use async_trait::async_trait;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore, ObjectStoreExt,
    PutMode, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

#[derive(Clone, Copy, PartialEq, Debug)]
enum Fault {
    RequestLost,
    ReplyLost,
    RequestDelayed,
    ReplyDelayed,
    /// The sender gets an error, and the request arrives later.
    LateEffect,
}

#[derive(Clone, Debug)]
pub(super) struct Link {
    pub(super) world: Arc<World>,
    pub(super) process: usize,
    state: Arc<Mutex<LinkState>>,
}

#[derive(Debug, Default)]
pub(super) struct LinkState {
    /// Only the requests that are on their way still take effect.
    pub(super) is_killed: bool,
    /// Requests and replies wait until then.
    pub(super) cut_until: Option<Instant>,
    /// Requests fail until then.
    pub(super) down_until: Option<Instant>,
    /// The next request whose name begins like this hangs for so long.
    pub(super) hang: Option<(String, Duration)>,
    /// That of the last claim for which it has sent a marker.
    pub(super) epoch: u64,
}

impl Link {
    pub(super) fn new(world: Arc<World>, process: usize) -> Link {
        Link { world, process, state: Arc::default() }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, LinkState> {
        self.state.lock().unwrap()
    }

    async fn until_connected(&self) {
        let cut_until = self.state().cut_until;
        if let Some(end) = cut_until {
            sleep_until(end).await;
        }
        if self.state().is_killed {
            std::future::pending::<()>().await;
        }
    }

    fn draw_fault(&self, dice: &Dice) -> Option<Fault> {
        use Fault::{LateEffect, ReplyDelayed, ReplyLost, RequestDelayed, RequestLost};
        if self.state().down_until > Some(Instant::now()) {
            return Some(RequestLost);
        }
        let rate = self.world.state().fault_rate;
        let faults = [RequestLost, ReplyLost, RequestDelayed, ReplyDelayed, LateEffect];
        (dice.below(1000) < rate).then(|| dice.pick(&faults))
    }

    async fn request<T: Send + 'static>(
        &self,
        name: String,
        effect: impl Future<Output = Result<T>> + Send + 'static,
    ) -> Result<T> {
        let hang = self.state().hang.take_if(|(start, _)| name.starts_with(start.as_str()));
        if let Some((_, time)) = hang {
            sleep(time).await;
        }
        self.until_connected().await;
        let dice = self.world.dice_for(format!("{} {name}", self.process));
        let (fault, world, process) = (self.draw_fault(&dice), self.world.clone(), self.process);
        let latency = |is_delayed: bool| if is_delayed { world.delay(&dice) } else { dice.duration(&[5, 40]) };
        let way_there = latency(matches!(fault, Some(Fault::RequestDelayed | Fault::LateEffect)));
        let way_back = latency(fault == Some(Fault::ReplyDelayed));
        if let Some(fault) = fault {
            world.note(process, &format!("{fault:?}: {name}"));
        }
        let mut result = Err(Error::Generic { store: "S3", source: "the request has timed out".into() });
        if fault != Some(Fault::RequestLost) {
            // It arrives even if the sender stops waiting.
            let arrival = tokio::spawn(async move {
                sleep(way_there).await;
                let result = effect.await;
                world.note(process, &format!("{name}: {}", if result.is_ok() { "done" } else { "refused" }));
                result
            });
            match fault {
                Some(Fault::LateEffect) => {}
                Some(Fault::ReplyLost) => drop(arrival.await),
                _ => result = arrival.await.unwrap(),
            }
        }
        sleep(way_back).await;
        self.until_connected().await;
        result
    }
}

fn with_time(world: &World, object: ObjectMeta) -> ObjectMeta {
    ObjectMeta { last_modified: world.state().modified[&object.location], ..object }
}

#[async_trait]
impl ObjectStore for Link {
    async fn put_opts(&self, location: &Path, payload: PutPayload, mut options: PutOptions) -> Result<PutResult> {
        if is_in(location, CLAIMS) {
            self.state().epoch = str::from_utf8(&Bytes::from(payload.clone())).unwrap().trim().parse().unwrap();
        }
        if location.filename() == Some(INCOMPLETE) {
            self.world.violation(self.process, "P18: it gives up a store that has lost nothing");
        }
        let defect = self.world.defect.filter(|_| is_in(location, WAL) && payload.content_length() > 0);
        if defect == Some(Defect::OverwritesLog) {
            options.mode = PutMode::Overwrite;
        }
        let (world, path) = (self.world.clone(), location.clone());
        let put = async move {
            let stored = world.objects.put_opts(&path, payload, options).await?;
            world.state().modified.insert(path, world.now());
            Ok(stored)
        };
        if defect == Some(Defect::AnswersEarly) {
            tokio::spawn(async move {
                sleep(Duration::from_secs(2)).await;
                put.await
            });
            return InMemory::new().put(location, PutPayload::new()).await;
        }
        self.request(format!("put {location}"), put).await
    }

    async fn put_multipart_opts(&self, at: &Path, _: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        panic!("{at} is larger than any table of a run");
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        let (world, path) = (self.world.clone(), location.clone());
        let get = async move {
            let found = world.objects.get_opts(&path, options).await?;
            Ok(GetResult { meta: with_time(&world, found.meta), ..found })
        };
        self.request(format!("get {location}"), get).await
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let link = self.clone();
        let delete = move |path: Path| {
            let (link, world, name) = (link.clone(), link.world.clone(), format!("delete {path}"));
            async move { link.request(name, async move { world.objects.delete(&path).await.map(|()| path) }).await }
        };
        locations.and_then(delete).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let (link, world, prefix) = (self.clone(), self.world.clone(), prefix.cloned().unwrap_or_default());
        let name = format!("list {prefix}");
        let list = async move {
            let objects = world.objects.list(Some(&prefix)).map_ok(|object| with_time(&world, object));
            Ok(stream::iter(objects.collect::<Vec<_>>().await))
        };
        stream::once(async move { link.request(name, list).await }).try_flatten().boxed()
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        let (world, prefix) = (self.world.clone(), prefix.cloned().unwrap_or_default());
        let name = format!("list {prefix}");
        let list = async move {
            let mut listed = world.objects.list_with_delimiter(Some(&prefix)).await?;
            listed.objects = listed.objects.into_iter().map(|object| with_time(&world, object)).collect();
            Ok(listed)
        };
        self.request(name, list).await
    }

    async fn copy_opts(&self, from: &Path, _: &Path, _: CopyOptions) -> Result<()> {
        panic!("a store needs no copy of {from}");
    }
}

impl std::fmt::Display for Link {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "the link of process {}", self.process)
    }
}
