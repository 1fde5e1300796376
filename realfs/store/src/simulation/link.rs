//! The way from one process to the bucket. The bucket is consistent and loses nothing, but requests fail, hang, or take
//! effect after their sender has given up.

use super::world::{Defect, Dice, World};
use crate::inventory::INCOMPLETE;
use crate::objects::{CLAIMS, WAL, is_in};
use async_trait::async_trait;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use object_store::memory::InMemory;
use object_store::multipart::{MultipartStore, PartId};
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, GetResultPayload, ListResult, MultipartId, MultipartUpload, ObjectMeta,
    ObjectStore, ObjectStoreExt, PutMode, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

/// After this time the client for S3 gives up a request.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(30);
/// P22: nobody waits longer for a request that is lost, if all others work.
const LOSS_COST_MAX: Duration = Duration::from_millis(1500);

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
    is_for_repeats: bool,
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
    /// The requests that hang or are delayed, by name. Their repeats fail until then.
    stuck: BTreeMap<String, Instant>,
    /// Requests whose name begins like this are refused.
    pub(super) denied: Option<&'static str>,
    /// That of the last claim for which it has sent a marker.
    pub(super) epoch: u64,
}

impl Link {
    pub(super) fn new(world: Arc<World>, process: usize) -> Link {
        Link { world, process, is_for_repeats: false, state: Arc::default() }
    }

    pub(super) fn for_repeats(&self) -> Link {
        Link { is_for_repeats: true, ..self.clone() }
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
        if self.state().denied.is_some_and(|start| name.starts_with(start)) {
            return Err(Error::PermissionDenied { path: name, source: "status code: 403 Forbidden".into() });
        }
        if self.is_for_repeats {
            self.world.state().repeats += 1;
            if self.state().stuck.get(&name).is_some_and(|until| Instant::now() < *until) {
                return Err(timed_out());
            }
        }
        let hang = self.state().hang.take_if(|(start, _)| name.starts_with(start.as_str()));
        if let Some((_, time)) = hang {
            self.state().stuck.insert(name.clone(), Instant::now() + time);
            sleep(time).await;
        }
        self.until_connected().await;
        let dice = self.world.dice_for(format!("{} {name}", self.process));
        if self.world.state().loss_rate.is_some() {
            return self.request_as_in_s3(name, effect, dice).await;
        }
        let (fault, world, process) = (self.draw_fault(&dice), self.world.clone(), self.process);
        let latency = |is_delayed: bool| if is_delayed { world.delay(&dice) } else { dice.duration(&[5, 40]) };
        let way_there = latency(matches!(fault, Some(Fault::RequestDelayed | Fault::LateEffect)));
        let way_back = latency(fault == Some(Fault::ReplyDelayed));
        if let Some(fault) = fault {
            world.note(process, &format!("{fault:?}: {name}"));
            // Otherwise a repeat would end nearly every long wait, and no run would show what these do.
            if matches!(fault, Fault::RequestDelayed | Fault::ReplyDelayed) && dice.below(2) == 0 {
                self.state().stuck.insert(name.clone(), Instant::now() + way_there + way_back);
            }
        }
        let mut result = Err(timed_out());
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

    async fn request_as_in_s3<T>(
        &self,
        name: String,
        effect: impl Future<Output = Result<T>>,
        dice: Dice,
    ) -> Result<T> {
        let usual_ms = if name.starts_with("put ") { 50 } else { 25 };
        sleep(Duration::from_millis(if dice.below(100) == 0 { 300 } else { usual_ms })).await;
        if !self.is_lost(&dice) {
            return effect.await;
        }
        if dice.below(2) == 0 {
            drop(effect.await);
            return Err(self.lose(format!("the reply to {name}")).await);
        }
        Err(self.lose(name).await)
    }

    fn is_lost(&self, dice: &Dice) -> bool {
        let rate = self.world.state().loss_rate.unwrap_or(0);
        !self.is_for_repeats && dice.below(1000) < rate
    }

    /// Stays silent until the client gives up.
    async fn lose(&self, what: String) -> Error {
        self.world.note(self.process, &format!("IS LOST: {what}"));
        self.world.state().losses += 1;
        sleep(LOSS_COST_MAX).await;
        if !self.state().is_killed {
            self.world.violation(self.process, &format!("P22: it waits more than {LOSS_COST_MAX:?} for {what}"));
        }
        sleep(CLIENT_TIMEOUT - LOSS_COST_MAX).await;
        timed_out()
    }
}

fn timed_out() -> Error {
    Error::Generic { store: "S3", source: "the request has timed out".into() }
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
        panic!("{at} is uploaded in parts, which must be repeated one by one");
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        let (world, path) = (self.world.clone(), location.clone());
        let get = async move {
            let found = world.objects.get_opts(&path, options).await?;
            Ok(GetResult { meta: with_time(&world, found.meta), ..found })
        };
        let mut found = self.request(format!("get {location}"), get).await?;
        if self.is_lost(&self.world.dice_for(format!("{} body {location}", self.process))) {
            let (link, what) = (self.clone(), format!("the body of {location}"));
            found.payload = GetResultPayload::Stream(stream::once(async move { Err(link.lose(what).await) }).boxed());
        }
        Ok(found)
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

#[async_trait]
impl MultipartStore for Link {
    async fn create_multipart(&self, path: &Path) -> Result<MultipartId> {
        let (world, name, path) = (self.world.clone(), format!("begin {path}"), path.clone());
        self.request(name, async move { world.objects.create_multipart(&path).await }).await
    }

    async fn put_part(&self, path: &Path, id: &MultipartId, number: usize, data: PutPayload) -> Result<PartId> {
        let (world, name, path, id) = (self.world.clone(), format!("put {path} {number}"), path.clone(), id.clone());
        self.request(name, async move { world.objects.put_part(&path, &id, number, data).await }).await
    }

    async fn complete_multipart(&self, path: &Path, id: &MultipartId, parts: Vec<PartId>) -> Result<PutResult> {
        let (world, name, path, id) = (self.world.clone(), format!("complete {path}"), path.clone(), id.clone());
        let complete = async move {
            let completed = world.objects.complete_multipart(&path, &id, parts).await;
            // S3 answers 404 for an upload that has ended.
            let stored = completed.map_err(|error| Error::NotFound { path: path.to_string(), source: error.into() })?;
            world.state().modified.insert(path, world.now());
            Ok(stored)
        };
        self.request(name, complete).await
    }

    async fn abort_multipart(&self, path: &Path, id: &MultipartId) -> Result<()> {
        let (world, name, path, id) = (self.world.clone(), format!("abort {path}"), path.clone(), id.clone());
        self.request(name, async move { world.objects.abort_multipart(&path, &id).await }).await
    }
}

impl std::fmt::Display for Link {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "the link of process {}", self.process)
    }
}
