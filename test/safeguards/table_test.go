//go:build integration

package safeguards

var table = []file{
	{"master/state/fence.go", []safeguard{
		{"an attempt of a replaced stage attempt", `case «id.StageAttempt != t.StageAttempt»:`, "false", "TestScripts/fencing"},
		{"a second winner", `case «t.Committed»:`, "false", "TestScripts/fencing"},
		{"an attempt of an ended job", "case «j.Status.Ended()»:\n\t\twhy", "false", "TestScripts/fencing"},
		{"an attempt that has failed", `case «t.failed(id) != nil»:`, "false", "TestScripts/failures"},
	}},
	{"master/state/commit.go", []safeguard{
		{"a commit of an epoch that is over", `«ws.fence(Holder{c.Worker, c.Epoch})»`, "nil", "TestScripts/workers"},
		{"a result that lacks blocks", `if «!ok» {
		return fmt.Errorf("its shuffle output`, "false", "TestCommitRefusesResultsThatDoNotFit"},
		{"a result that lacks parts", `if «!ok» {
		lo, hi := t.ordinals()`, "false", "TestCommitRefusesResultsThatDoNotFit"},
	}},
	{"master/state/worker.go", []safeguard{
		{"the loss of a worker that has come back", `case «w.Epoch != c.Epoch»:`, "false", "TestScripts/workers"},
		{"a new epoch for a new process", `raise := «!w.Lost && w.Incarnation != c.Incarnation»`, "false", "TestScripts/workers"},
	}},
	{"master/state/loss.go", []safeguard{
		{"readers keep what was made of other records", `if «l.job.Stages[i].OrderDependent» && `, "false", "TestScripts/order"},
		{"one origin for two results of a stage", `«counted.Restarts++»`, skipped, "TestOriginChanges"},
	}},
	{"master/state/checksum.go", []safeguard{
		{"readers keep what a function gave the first time", `«l.restartReaders(t.Stage)»`, skipped, "TestScripts/checksums"},
		{"a second winner whose rows were not hashed", `case «len(t.Checksums) > 0» &&`, "false", "TestScripts/checksums"},
		{"lost blocks that restarted readers need", `«l.restoreInvariants(len(j.Stages) - 1)»`, skipped, "TestScripts/checksums"},
		{"one restart for each lost task", `«l.forgetChecksums(t.Stage)»`, skipped, "TestScripts/checksums"},
	}},
	{"worker/attempt/checksums.go", []safeguard{
		{"a piece that disagrees with its fork", `computed.Conflict(r.latest); «differs» {`, "false", "local.TestResumeAgreesWithForks"},
		{"a seal that disagrees with its fork", `if «!differs» {`, "true", "local.TestResumeAgreesWithForks"},
	}},
	{"master/state/listing.go", []safeguard{
		{"a plan that does not fit its graph", `err := «p.Check(j.Graph)»`, "error(nil)", "TestSubmitRefusesWhatIsTooLarge"},
	}},
	{"master/state/replan.go", []safeguard{
		{"readers keep what was made of a lost plan", `«l.restartReaders(s.ID)»`, skipped, "TestReplanRestartsReaders"},
		{"lost blocks that those readers need again", `«l.restoreInvariants(len(j.Stages) - 1)»`, skipped, "TestReplanRestartsReaders"},
		{"the quarantine of a job that starts over", `«after.Quarantined = nil»`, skipped, "TestStartOverForgetsQuarantine"},
	}},
	{"master/state/orders.go", []safeguard{
		{"pieces that were made of other input", `«o.Checksums = j.inputChecksums(s)»`, skipped, "local.TestResumeAfterMapOrder"},
		{"single pieces after a volatile stage", `«sealer.Reuse.Volatile»`, "false", "TestWhatPiecesDependOn"},
		{"single pieces that lack quarantined records", `«len(j.quarantinedBefore(sealer, s.ID)) > 0»`, "false", "TestWhatPiecesDependOn"},
	}},
	{"master/state/move.go", []safeguard{
		{"a move from an earlier holder", `«t.Holder == p.Holder»`, "true", "TestStaleMove"},
		{"a move of a replaced output", `«t.Winner == p.Attempt»`, "true", "TestStaleMove"},
		{"a move to an epoch that is over", `«m.workers.fence(c.To)»`, "nil", "TestStaleMove"},
	}},
	{"master/state/finish.go", []safeguard{
		{"a commit of a job that has tasks to run", `if «j.NextAction != ActionCommit» {`, "false", "TestScripts/success"},
		{"a published job that was not decided", `case «!j.Decided»:`, "false", "TestScripts/success"},
	}},
	{"engine/internal/operator/join/crew.go", []safeguard{
		{"a table that lacks the part of a failed attempt", `«s.failed.Store(true)»`, skipped, "TestCrewBuildsTable"},
	}},
	{"internal/base/data/frame/frame.go", []safeguard{
		{"a damaged header", `if «crc32.Checksum(b[:20], castagnoli) != binary.LittleEndian.Uint32(b[20:])» {`, "false", "TestEveryFlippedBitIsFound"},
		{"a damaged payload", `if «crc32.Checksum(payload, castagnoli) != h.crc» {`, "false",
			"TestEveryFlippedBitIsFound shuffle.TestEveryFlippedByteIsFound shuffle.TestDamagedMemory worker/internal/spill.TestFlippedBits"},
		{"a stream that lacks frames", `if «wantFrames != uint64(frames) || wantRows != uint64(rows)» {`, "false", "TestStreamThatIsNotWhatWasWritten"},
	}},
	{"internal/driver/commit/checkpoint/dir.go", []safeguard{
		{"a damaged index, seal or record", `case «crc32.Checksum(text, castagnoli) != sum»:`, "false", "TestEveryDamageIsFound"},
	}},
	{"internal/driver/commit/checkpoint/piece.go", []safeguard{
		{"a piece under another name", `return «x.Name == name» && `, "true", "TestEveryDamageIsFound"},
		{"a piece that only its own run may use", `«!p.index.Reusable»`, "false", "TestPieceThatIsNotReusable"},
	}},
	{"internal/driver/commit/checkpoint/seal.go", []safeguard{
		{"a damaged copy of a quarantine", `«sum != part.CRC32C»`, "false", "TestDamagedQuarantine"},
	}},
	{"internal/driver/commit/checkpoint/begin.go", []safeguard{
		{"a late begin after a later run", `if «found.owner() == r.Replaces» ||`, "true", "TestLateBeginSparesALaterRun"},
	}},
	{"internal/driver/commit/checkpoint/cleanup.go", []safeguard{
		{"a resumed job that begins during a clean-up", `if «found.owner().Run != job» {`, "false", "TestRunDuringRemovalOfTheRecord"},
		{"outputs count as published after a success", `«r.Runs = nil» //`, skipped, "TestMarkedCommitIsSkipped"},
	}},
	{"internal/driver/commit/runs/hold.go", []safeguard{
		{"a decision after the listing", `if «Decisions(r.Graph, c.Runs, t) != t.Seen» ||`, "false", "TestDecisionAfterTheListing"},
		{"the removal of decided data", `if i >= 0 && «o.protected()» {`, "false", "local.TestLaterRunCompletesTheCommit"},
		{"a run that another command has completed", `:= «r.Graph.Run.Finishes» && mine.Name`, "false", "local.TestRetryOfARunThatAnotherCommandHasCompleted"},
		{"a complete run with leftovers", `if «mine.Name == ""» && !mine.Stays`, "false", "local.TestResumeAfterAFailedCleanup"},
	}},
	{"internal/driver/commit/runs/try.go", []safeguard{
		{"a second try beside a live one", `if «h == nil» ||`, "true", "TestTakeoverEndsTheOldHoldersSay"},
	}},
	{"internal/driver/commit/decide/others.go", []safeguard{
		{"a second append without a name", "if «added» {", "false", "local.TestCommandWithoutAName"},
		{"a retry with another address", `if «mayBeOwn» &&`, "false", "local.TestTwoDestinationsUnderOneName"},
	}},
	{"internal/driver/commit/decide/outputs.go", []safeguard{
		{"a retry after a later result", `|| «d.isOvertaken(n)»:`, "false", "local.TestRetryWithARecordOfItsOwn"},
	}},
	{"internal/driver/commit/decide/ledgers.go", []safeguard{
		{"an output that lags", `«len(lacks) > 0» {`, "false", "TestOutputLags"},
		{"a load that a restore has undone", `«len(undone) > 0» {`, "false", "TestChangesByOtherPrograms"},
		{"a table that was recreated", `if «v.Recreated» {`, "false", "TestChangesByOtherPrograms"},
		{"a position whose rows a load has overwritten", `i >= 0 && «hasPosition» {`, "false", "TestRowsWithoutPosition"},
		{"an upsert over a later run", `if «d.Retries» &&`, "false", "TestLateRetry"},
		{"a second load of a table", `|| «len(d.facts.Reloaded) == 0» {`, "true", "TestNamedLoadOfATable"},
	}},
	{"internal/driver/commit/decide/ranges.go", []safeguard{
		{"rows that were read under other arguments", `«v.Equivalence.Includes(v.Arguments)»`, "true",
			"TestPositionOfOtherArguments"},
	}},
	{"internal/driver/commit/decide/files.go", []safeguard{
		{"other input after half a commit", `case d.Partial && «changed != nil»:`, "false", "TestFilesOfRetry"},
	}},
	{"internal/driver/commit/repair/redo.go", []safeguard{
		{"a redo with other arguments", `case «slices.ContainsFunc(t.Outputs, includes)»:`, "true", "TestRedo"},
	}},
	{"internal/driver/commit/repair/locate.go", []safeguard{
		{"a repair whose input is gone", `case «len(gone) > 0»:`, "false", "TestRedo TestRebuild"},
	}},
	{"internal/driver/commit/repair/rebuild.go", []safeguard{
		{"a rebuild over another job's rows", `«other != ""» {`, "false", "TestRebuild"},
	}},
	{"internal/driver/commit/runs/files.go", []safeguard{
		{"new files for only some outputs", `if «partial» &&`, "false", "local.TestPatternChangesDuringACommit"},
	}},
	{"internal/driver/commit/runs/probe.go", []safeguard{
		{"two outputs with one history", `if «len(stores) < 2» {`, "true", "local.TestOneDestinationUnderTwoNames"},
	}},
	{"engine/internal/operator/call/markers.go", []safeguard{
		{"a new failure after the failures are written", `if «written» {`, "false", "local.TestFailuresAreCommittedFirst"},
	}},
	{"internal/base/files/provider/folder_swap.go", []safeguard{
		{"a swap of another value", `if err == nil && «!bytes.Equal(is, old)» {`, "false", "internal/driver/commit/runs.TestSwapsInAFolder"},
	}},
	{"internal/driver/commit/steps/commit_connector.go", []safeguard{
		{"a commit whose answer was lost", `case err != nil || «l.Manifest.Has(s.to.Update)»:`, "false", "local.TestLostAnswerOfCommit"},
	}},
	{"internal/base/files/newfiles/judge.go", []safeguard{
		{"outputs that disagree about a file", `&& «unread != nil» &&`, "false", "TestIncrementalRun"},
		{"a named load of a consumed file", `&& «c.Loads» &&`, "false", "TestNamedLoad"},
		{"a file that was consumed under other arguments", `case «e.Other != nil» &&`, "false", "TestIncrementalRun"},
		{"a part that was compacted with unread ones", `case «e.Mixed»:`, "false", "TestIncrementalRun"},
		{"a file that has changed", `case «e.Changed»:`, "false", "TestIncrementalRun"},
		{"an input that was copied", `&& «e.Repeats != ""»:`, "false", "TestIncrementalRun"},
	}},
	{"internal/base/files/newfiles/outputs.go", []safeguard{
		{"rows without a list of consumed files", `case «o.Unrecorded» &&`, "false", "TestIncrementalRun"},
		{"rows of parts that were replaced", `if «len(c.Stale) == 0» {`, "true",
			"internal/base/files/ledger.TestReplacedParts"},
	}},
	{"internal/base/files/ledger/originals.go", []safeguard{
		{"a copy that looks like a move", `; «!gone» ||`, "false", "TestMoves"},
	}},
	{"internal/base/files/ledger/commit.go", []safeguard{
		{"a commit that acts on an outdated decision", `&& «p.conflictsWith(e)» {`, "false", "TestCommitAfterAnother"},
	}},
	{"shuffle/index.go", []safeguard{
		{"a damaged index", `if «checksum(b) != f.crc» {`, "false", "TestEveryFlippedByteIsFound"},
	}},
	{"shuffle/footer.go", []safeguard{
		{"a damaged footer", `if «checksum(b[:28]) != binary.LittleEndian.Uint32(b[28:])» {`, "false", "TestEveryFlippedByteIsFound"},
	}},
	{"shuffle/file.go", []safeguard{
		{"another attempt's file", `if «x.attempt != f.attempt» {`, "false", "TestMissingOutputs"},
	}},
	{"shuffle/block_header.go", []safeguard{
		{"a damaged header", `if «checksum(b[:12]) != binary.LittleEndian.Uint32(b[12:])» {`, "false", "TestEveryByteFlippedInTransitIsRefetched"},
		{"a damaged body", `if «checksum(body) != binary.LittleEndian.Uint32(b[8:])» {`, "false", "TestEveryByteFlippedInTransitIsRefetched"},
	}},
	{"shuffle/stream_parser.go", []safeguard{
		{"another block than was asked for", `if «h.attempt != s.attempts[s.attempt] || h.exchange != s.query.Exchange || h.partition != s.partition» {`, "false", "TestForeignBlocks"},
	}},
	{"shuffle/stream.go", []safeguard{
		{"the worker looks at its copy", `err := «s.store.config.Fetch.Verify(ctx, worker, s.exchange, partition, attempt)»`, "nil",
			"TestEveryByteFlippedOnDiskIsALoss shuffle/transfer.TestLostOnTheWorker/frame"},
	}},
	{"shuffle/transfer/output.go", []safeguard{
		{"a damaged copy", `if err := shuffle.FileAt(attempt, path).Verify(ctx); «err != nil» {`, "false", "TestCopy"},
	}},
	{"worker/internal/spill/reader.go", []safeguard{
		{"a run that lacks rows", `if «r.rows != r.run.rows» {`, "false", "TestLostRows"},
	}},
	{"internal/base/files/partfile/writer.go", []safeguard{
		{"fsync of a part", `err = «w.File.Sync()»`, "nil", "internal/base/files/publish.TestOutputIsSyncedStepByStep internal/base/files/publish.TestLocalOutputIsSynced internal/base/files/publish.TestPartOnFailingDisk"},
	}},
	{"internal/base/files/provider/folder.go", []safeguard{
		{"fsync of saved results", `err = «file.File.Sync()»`, "nil", "worker/internal/saved.TestIsSynced"},
		{"fsync of their name", `return f.explain(«f.syncRename()»)`, "nil", "worker/internal/saved.TestIsSynced"},
		{"fsync of their directories", `if err = «durable.SyncDir(filepath.Dir(dir))»; errors.Is`, "nil", "worker/internal/saved.TestIsSynced"},
	}},
	{"worker/internal/saved/decode.go", []safeguard{
		{"a damaged segment", `if «crc32.Checksum(content, castagnoli) != p.sum» {`, "false", "TestEveryDamagedByteIsFound"},
	}},
	{"worker/internal/saved/segment.go", []safeguard{
		{"results of other types", `case «p.types != s.types»:`, "false", "TestRefusesOtherSegments"},
	}},
	{"internal/base/files/publish/shared.go", []safeguard{
		{"fsync of a part's name", `return «durable.SyncDir(filepath.Dir(f.Name()))»`, "nil", "TestOutputIsSyncedStepByStep"},
		{"fsync of a reservation", `if err := «localfs.SyncUp(r.outer, synced)»; err != nil {`, "nil", "TestOutputIsSyncedStepByStep"},
	}},
	{"internal/base/files/localfs/file.go", []safeguard{
		{"an output that appeared", `err := «vfs.Rename(from, to, vfs.NoReplace)»`, "vfs.Rename(from, to, vfs.Replace)",
			"internal/base/files/publish.TestOutput/directory_replaces_nothing_that_appeared"},
		{"a part that is there, where renames replace", `} else if «taken» {`, "false",
			"internal/base/files/publish.TestPublishReplacesNoPart/no_hard_links"},
	}},
	{"internal/base/files/publish/dir.go", []safeguard{
		{"fsync of the manifest", `err = «f.Sync()»`, "nil", "TestOutputIsSyncedStepByStep"},
		{"fsync of an output before it appears", `return «durable.SyncDir(ready)»`, "nil", "TestOutputIsSyncedStepByStep"},
		{"fsync of an output's name", `if err := «localfs.SyncUp(filepath.Dir(o.path), o.synced)»; err != nil {`, "nil", "TestOutputIsSyncedStepByStep"},
		{"readers that still list what was replaced", `err == nil && «len(swaps) > 0» {`, "false", "TestReaderFinishesItsList"},
		{"another job's output", `|| «!o.isComplete()» {`, "false", "TestOutput/directory_lets_one_of_two_jobs_win"},
		{"an output that a cluster's job has reserved", `} else if «holder != ""» {`, "false", "TestStageReserves"},
	}},
	{"internal/base/files/publish/swap.go", []safeguard{
		{"another output than when the job began", `if err == nil && «is != string(was)» {`, "false", "TestReplacesWhatWasThere/another_output"},
		{"parts that another process has added", `err != nil || «o.isIn(m)» {`, "false", "TestAppendAfterAnotherMaster"},
		{"parts of another format", `if err = «checkCompatible(path, loc)»; err == nil {`, "nil", "TestAppendOtherParts"},
		{"a file system that can't exchange directories", `err = «probeSwap(staging, path, loc.Mode)»`, "nil", "TestSwapOnSimpleFileSystem"},
	}},
	{"internal/base/files/publish/lock.go", []safeguard{
		{"a job that stalls with the lock", `if «len(rivals) == 0» && `, "true", "TestStalledJobKeepsTheLock"},
		{"a job that has gone on while another one had the lock", `«!previous.Marked()»`, "true", "TestLockHolderNoticesABypass"},
		{"a frozen publisher of the same job", `if «swaps[dir] || dir == ready» {`, "true",
			"TestFrozenPublisherIsFenced"},
	}},
	{"internal/base/files/publish/staging_lease.go", []safeguard{
		{"a sweep of what is pinned", `return «vfs.RemoveAll(filepath.Join(s.dir, tempdir.LockName))»`, "nil", "TestKeptByADeadProcess"},
	}},
	{"internal/base/files/leases/file.go", []safeguard{
		{"keeping what is being taken over", `} else if «expired» {`, "false", "internal/base/files/publish.TestKeepOrEvict"},
	}},
	{"internal/base/files/object/abort.go", []safeguard{
		{"a takeover of what is pinned", `if «holder.Pinned && o.evicts» {`, "false", "TestInterleavings/keeper,evictor"},
	}},
	{"internal/base/files/object/lease.go", []safeguard{
		{"a renewal after the end of its job", `return o.wrap(«o.client.Delete(ctx, key)»)`, "nil", "TestInterleavings/publisher,renewer,clean-up"},
	}},
	{"internal/base/sys/vfs/os_file.go", []safeguard{
		{"a job that has gone on without the lock", `return «platform.Marked(f.Fd())» }`, "false", "internal/base/files/publish.TestAppendBypassesAScriptsLock"},
	}},
	{"internal/base/files/consumed/change.go", []safeguard{
		{"a list that another job has changed", `case «BaseOf(m) != c.Base» || `, "false", "internal/base/files/jobinput.TestConsumeLosesTheRename"},
	}},
	{"internal/base/files/publish/late_files.go", []safeguard{
		{"files that others add meanwhile", `err := «m.Apply()»;`, "nil", "TestAppendKeepsWhatOthersAdd"},
		{"files of an output that was replaced since", `return «m.HasResultOf(s.job)», err`, "true",
			"TestResumedAppendRestoresNothing/replaced"},
		{"a merge that is complete", `«merged» || failed`, "false", "TestRemovalOfStagingIsNotMerged"},
	}},
	{"internal/base/files/publish/directory_parts.go", []safeguard{
		{"the list of an empty result", `if p.Files == 0 && «p.CRC32C == 0» {`, "true", "TestStalePublisherOfNothing"},
		{"a damaged list", `if is := crc32.Checksum(text, localfs.Castagnoli); «is != p.CRC32C» {`, "false", "TestDirectoriesAreChecked"},
		{"a directory outside of the output", `if !nameForm.MatchString(p.Part.Name) || «!filepath.IsLocal(p.Directory)» {`, "false", "TestDirectoriesAreChecked"},
	}},
	{"internal/base/files/publish/previous.go", []safeguard{
		{"the root of a file system", `if «vfs.IsMountPoint(path)» {`, "false", "TestSwapRefuses"},
		{"a directory that no job has written", `if «mode == plan.Replace && !complete» {`, "false", "TestSwapRefuses"},
		{"a file that no job has written", `case !e.Type().IsRegular(), «mode == plan.Replace && !manifest.IsReplaceable(e.Name())»:`, "false",
			"TestSwapRefuses TestReplacesWhatWasThere/a_strange_file"},
	}},
	{"internal/base/files/object/reserve.go", []safeguard{
		{"two jobs that reserve an output", `text, Condition{Absent: «true»}`, "false", "TestOneReserves"},
	}},
	{"internal/base/files/object/publish.go", []safeguard{
		{"a manifest that has appeared", `text, Condition{Absent: «version == ""», Version`, "false", "TestLateManifest"},
		{"an output that another master has aborted", `if _, _, held := o.held(ctx); «errors.Is(held, errEnded)» {`, "false", "TestAbortedMeanwhile"},
	}},
	{"internal/base/files/object/clean.go", []safeguard{
		{"an abort during a commit without parts", `|| «holder.Empty»)`, "false", "TestInterleavings/owner,evictor,next"},
		{"an abort during the first commit", `«holder.Decided == nil» || version != ""`, "true", "TestDeathBeforeFirstManifest"},
		{"the quarantine of a process that died after publishing", `if err := «o.publishQuarantine(ctx, m)»; err != nil {`, "nil", "TestErrorsSayWhatIsPublished"},
	}},
	{"internal/base/files/object/quarantine.go", []safeguard{
		{"the upload of a stale publisher", `return «o.abandon(ctx, uploads)»`, "nil", "TestInterleavings"},
	}},
	{"internal/base/files/object/upload.go", []safeguard{
		{"a part that is committed after the end of its job", `return «held()»`, "nil", "TestLateAttempt"},
	}},
	{"internal/driver/commit/dirclient/lock.go", []safeguard{
		{"another writer's lock", `alone := «slices.Equal(locks, []string{id})»`, "true", "TestStalledWriter"},
		{"a file that NFS has hidden", `«has(stoppedName)» && has(backupName)`, "false", "TestHalfOfARename"},
	}},
	{"internal/driver/commit/dirclient/read.go", []safeguard{
		{"a name that is not synced yet", `«c.sync(filepath.Dir(c.path(key)))»`, "error(nil)", "TestWhatIsSeenIsDurable"},
		{"a cached lookup", `«c.refresh(filepath.Dir(c.path(key)))»`, "error(nil)", "TestCachedAbsence"},
	}},
	{"internal/base/files/object/parts.go", []safeguard{
		{"a damaged part", `«o.checkSum(p.Name, p, crc32.Checksum(c.Content, localfs.Castagnoli))»`, "nil", "TestWrongParts"},
		{"a part of another length", `if «c.Bytes != p.Bytes» {`, "false", "TestWrongParts"},
	}},
	{"internal/base/files/publish/staging.go", []safeguard{
		{"an output that another job has reserved", `} else if «holder != "" && holder != s.job» {`, "false",
			"TestStageReserves"},
	}},
	{"internal/base/files/publish/place.go", []safeguard{
		{"a part of another length", `if «found.Size() != p.Bytes» {`, "false", "TestOutput/directory_refuses_wrong_parts"},
		{"a damaged part", `if «n != p.Bytes || sum.Sum32() != p.CRC32C» {`, "false", "TestPublishChecksWhatItFinds"},
		{"another attempt's part", `case «vfs.SameFile(part, there)»:`, "true", "TestPublishReplacesNoPart"},
	}},
	{"internal/base/files/tempdir/locked_dir.go", []safeguard{
		{"a living owner's directory", `if locked, err := lock.TryLock(); «!locked» {`, "false", "internal/base/files/publish.TestOutputSweepsTheDead"},
		{"a directory that was half removed", `if «vfs.Rename(o.Dir, dead, vfs.Replace) != nil» {`, "true", "TestHalfRemoved"},
	}},
	{"internal/base/sys/durable/durable.go", []safeguard{
		{"a damaged identity, term or vote", `if «sum != checksumLine(text)» {`, "false",
			"TestEveryFlippedBitAndCutIsFound master/internal/replica.TestEveryFlippedByteIsFound master/internal/replica.TestOpenRefuses worker.TestForeignDirectory"},
		{"fsync of an identity, a term or a vote", `err = «f.Sync()»`, "nil",
			"TestIsSynced master/internal/replica.TestIdentityIsSynced master/internal/replica.TestLogIsSynced worker.TestIdentityIsSynced"},
		{"fsync of its name", `return «SyncDir(filepath.Dir(path))»`, "nil", "TestIsSynced"},
		{"fsync of a directory", `err = «sync(d)»`, "nil", "TestIsSynced internal/base/files/publish.TestOutputIsSyncedStepByStep"},
	}},
	{"master/internal/replica/meta.go", []safeguard{
		{"a log whose list of files is gone", `return m.Log, «mustBeNew(dir)»`, "nil", "TestMissingMeta"},
		{"half of a vote", `«delete(stable, candidateKey)»`, skipped, "TestCrashDuringAVote"},
	}},
	{"master/internal/replica/inbox.go", []safeguard{
		{"the heartbeat of a former leader", `ok && «request.Term >= term»}`, "true", "TestHeartbeatOfAFormerLeader"},
		{"a commit of entries that were not compared", `«limitCommit(request)»`, skipped,
			"TestCommitBeyondTheMessage"},
		{"a snapshot of acknowledged entries", `return «response.Success» ||`, "false", "TestSnapshotOfKnownEntries"},
		{"an older snapshot", `«snapshot.LastLogIndex <= in.raft.AppliedIndex()»`, "false",
			"TestMessagesBeforeTheSnapshot"},
	}},
	{"master/internal/replica/snapshot_install.go", []safeguard{
		{"a former leader's entries below a snapshot", `«entry.Term == term»`, "true",
			"TestSnapshotOverConflictingEntries"},
	}},
	{"master/internal/replica/log_tail.go", []safeguard{
		{"a damaged write with others after it", `if «isFollowed(content[t.end:])» {`, "false", "TestDamageBeforeTheEnd"},
		{"what a write that was cut short has left", `err = «clearRest(f, content, t.end)»`, "nil", "TestCrashAtEachStep"},
		{"fsync of the last file that was found", `err = «f.Sync()»`, "nil", "TestLogIsSynced"},
		{"fsync of the name of a file that was found", `err = «durable.SyncDir(dir)»`, "nil", "TestLogIsSynced"},
	}},
	{"master/internal/replica/entry_checksum.go", []safeguard{
		{"a damaged entry of the log", `if «len(log.Extensions) != crc32.Size || binary.LittleEndian.Uint32(log.Extensions) != checksumOf(log)» {`, "false", "TestEveryFlippedByteIsFound"},
	}},
	{"master/internal/replica/entry.go", []safeguard{
		{"an entry of a newer version", `if v := entry[0]; «v != entryVersion && v != oldFormat» {`, "false", "TestDecodeEntryRefuses"},
		{"a damaged command", `if «crc32.Checksum(entry[entryHeader:], castagnoli) != binary.LittleEndian.Uint32(entry[1:])» {`, "false", "TestDecodeEntryRefuses"},
	}},
	{"master/internal/replica/log_store.go", []safeguard{
		{"a log that lacks its end", `if «last < end» {`, "false", "TestLastEntryIsGone"},
		{"a disk that has failed once", "if err := «d.failure.cause()»; err != nil {", "nil", "TestDiskFailsOnce"},
		{"the vote of a master that has lost its directory", `if «string(key) == voteKey && d.abstains.Load()» {`, "false", "TestLostDirectory"},
	}},
	{"master/internal/replica/snapshot_frames.go", []safeguard{
		{"a damaged snapshot", `if «r.sum != binary.LittleEndian.Uint32(header[4:])» {`, "false", "TestSnapshotRefusesDamage"},
	}},
	{"master/internal/replica/snapshots.go", []safeguard{
		{"damaged members", `if «crc32.Checksum(payload, castagnoli) != binary.LittleEndian.Uint32(header[4:])» {`, "false", "TestSnapshotsAreCheckedAsTheyAreWritten"},
	}},
	{"master/internal/replica/snapshot_file.go", []safeguard{
		{"a snapshot that comes damaged", `if «s.found != nil» {`, "false", "TestSnapshotsAreCheckedAsTheyAreWritten"},
		{"fsync of a snapshot", `err = «s.file.Sync()»`, "nil", "TestSnapshotIsSynced"},
		{"fsync of a snapshot's name", `if err := «durable.SyncDir(s.store.dir)»; err != nil {`, "nil", "TestSnapshotIsSynced"},
	}},
	{"master/internal/replica/directory.go", []safeguard{
		{"fsync of a new directory's name", `errors.Join(durable.Write(name, want), «durable.SyncDir(filepath.Dir(d.path))»)`, "nil", "TestIdentityIsSynced"},
		{"another cluster's directory", `case «have.Cluster != want.Cluster»:`, "false", "TestOpenRefuses"},
		{"another process's directory", `if err == nil && «!locked» {`, "false", "TestOpenRefuses"},
	}},
	{"master/internal/replica/abstain.go", []safeguard{
		{"an empty majority beside a master with entries", `«slices.Max(last) <= firstEntries»`, "true", "TestEmptyMajority"},
	}},
	{"master/internal/replica/node.go", []safeguard{
		{"a log whose snapshot is gone", `if «first > covered+1» {`, "false", "TestMissingSnapshot"},
	}},
	{"master/internal/replica/generation.go", []safeguard{
		{"an old directory in a restored cluster", `case «!g.blank()»:`, "false", "TestRecover"},
	}},
	{"master/forward.go", []safeguard{
		{"a forwarded call that is not from a master", `case «sender.Role != trust.Master && sender.Role != trust.Anyone»:`, "false", "TestForwardIdentity"},
	}},
	{"master/rejoin.go", []safeguard{
		{"an epoch of rebuilt masters", `|| «known.Incarnation == hello.GetIncarnation()» {`, "true", "TestWorkersOfOtherMasters"},
	}},
	{"internal/cluster/plugins/store.go", []safeguard{
		{"a damaged plugin", `if got := hex.EncodeToString(h.Sum(nil)); «got != sum» {`, "false", "TestStoreRefuses"},
		{"fsync of a plugin", `return «f.Sync()»`, "nil", "TestStoreIsSynced"},
		{"fsync of a plugin's name", `return «durable.SyncDir(s.dir)»`, "nil", "TestStoreIsSynced"},
	}},
	{"master/plugins.go", []safeguard{
		{"a link to a program that may change", `api.LeavePlugin(f, path, «f.Name() != plugins.ThisFile»)`, "true", "TestProgramIsNotLinked"},
	}},
	{"internal/driver/commit/steps/files.go", []safeguard{
		{"an output with hidden files", `if «overlaps» {`, "false", "TestOutputsAvoidHiddenFiles"},
	}},
	{"worker/directory.go", []safeguard{
		{"another process's directory", `case «!locked»:`, "false", "TestDirectory"},
	}},
	{"worker/restart_state.go", []safeguard{
		{"a copy of a worker's restart state", `if «state.Fingerprint != here» {`, "false", "TestInvalidRestartState/copied_directory"},
		{"an output that was cut after the shutdown", `if «info.Size() != bytes» {`, "false", "TestInvalidRestartState/output_cut"},
	}},
	{"internal/base/plan/planner/describe.go", []safeguard{
		{"a quarantine that another pass misses", `«alignPasses(p.Stages)»`, skipped, "master/state.TestPassesHaveTheSameTasks"},
	}},
	{"internal/base/plan/planner/reuse.go", []safeguard{
		{"seals of two executions", `plan.SealedChecksums(r.graph, other)); «differs» {`, "false", "local.TestResumeWithSealsOfTwoRuns"},
		{"a checkpoint of other rules", `if «r.rulesID != ""» {`, "false", "internal/driver/control/planlog.TestCheckpointNamesItsRules"},
		{"pieces of other slices or runs", `if «s.Grain != ""» {`, "false", "TestPiecesOfRuns"},
		{"a checkpoint of other stages", `«seal.Layout != r.Layout(c)»`, "false", "TestCheckpointMustFit"},
		{"checkpoints of two results of a volatile stage", `«r.Used[other].Origin != seal.Origin»`, "false", "TestCheckpointsMustAgree"},
		{"a checkpoint beside a new result of a volatile stage", `if «n.stages[i]» || `, "false", "TestCheckpointsMustAgree"},
		{"an order-dependent stage before a checkpoint", `case «s.OrderDependent»:`, "false", "TestCheckpointsMustAgree"},
	}},
	{"internal/cluster/plugins/preflight.go", []safeguard{
		{"a plugin that was damaged on the disk", `case «wantSHA256 != "" && fileSHA256 != wantSHA256»:`, "false", "TestNoPlugin/other_plugin"},
	}},
	{"master/internal/replica/preamble.go", []safeguard{
		{"another cluster's master", `if «theirs != cluster» {`, "false", "TestForeignConnections"},
	}},
	{"format/internal/table/vector.go", []safeguard{
		{"a damaged deletion vector", `if «crc32.ChecksumIEEE(vector) != binary.BigEndian.Uint32(data[len(data)-4:])» {`, "false", "TestDamagedVector"},
		{"the vector of another file", `err == nil && «rows != v.Rows» {`, "false", "TestDamagedVector"},
	}},
	{"format/internal/table/equality.go", []safeguard{
		{"equality deletes that lack a key", `err == nil && «hasConstant(root)» {`, "false", "TestEqualityKeys"},
	}},
	{"worker/agent.go", []safeguard{
		{"a leader of an older term", `if «m.GetTerm() < a.term» {`, "false", "TestOlderTerm"},
		{"what was held in an epoch that is over", `if «a.epoch != 0 && a.epoch != m.GetEpoch()» {`, "false", "TestEpoch"},
	}},
}
