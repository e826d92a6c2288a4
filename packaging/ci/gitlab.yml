# Runs the regressions and 10,000 new seeds of each commit in four shards, and joins the results.
stages: [seeds, report]

variables:
  PROGRAM: build/lock-service
  SEEDS: "10000"

default:
  image: debian:12
  before_script:
    # Without this folder, the image must have libplumbline-dev.
    - if [ -d packages ]; then apt-get update && apt-get install -y ./packages/*.deb; fi
    - cmake -B build -DCMAKE_BUILD_TYPE=Release && cmake --build build

seeds:
  stage: seeds
  parallel: 4
  script:
    - $PROGRAM sim scenarios --regressions regressions --seeds "$SEEDS" --seed-base "$CI_COMMIT_SHA" --shard auto --out "out/shard-$CI_NODE_INDEX"
  artifacts:
    when: always
    paths: [out]

report:
  stage: report
  when: always
  script:
    - $PROGRAM merge out/shard-* --out out/all --artifact plumbline-report
  artifacts:
    name: plumbline-report
    when: always
    paths: [out/all]
    reports:
      junit: out/all/junit.xml
