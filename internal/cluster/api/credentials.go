package api

import (
	"context"
	"fmt"
	"net"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	grpccredentials "google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
)

// credentials let gRPC use authenticated connections. A server gets them from its listener; a client performs the handshake.
type credentials struct{ creds *trust.Credentials }

// authInfo is what gRPC knows of the other end.
type authInfo struct {
	grpccredentials.CommonAuthInfo
	peer              trust.Identity
	markAuthenticated func() // tells the listener that a call has proved something; nil if it does not care
}

func (authInfo) AuthType() string { return "fletch" }

func infoOf(peer trust.Identity) authInfo {
	return authInfo{SecurityLevel: grpccredentials.PrivacyAndIntegrity, peer: peer}
}

func (c credentials) ClientHandshake(ctx context.Context, _ string, raw net.Conn) (net.Conn, grpccredentials.AuthInfo, error) {
	conn, err := c.creds.Client(ctx, raw)
	if who := conn.Peer(); err == nil && who.Role != trust.Master && who.Role != trust.Anyone { // it would get the token
		err = fmt.Errorf("%v is no master", who)
	}
	return conn, infoOf(conn.Peer()), err
}

func (credentials) ServerHandshake(conn net.Conn) (net.Conn, grpccredentials.AuthInfo, error) {
	info := infoOf(trust.Identity{})
	if known, ok := conn.(interface {
		Peer() trust.Identity
		MarkAuthenticated()
	}); ok {
		info.peer, info.markAuthenticated = known.Peer(), known.MarkAuthenticated
	}
	return conn, info, nil
}

func (credentials) Info() grpccredentials.ProtocolInfo {
	return grpccredentials.ProtocolInfo{SecurityProtocol: "fletch"}
}

func (c credentials) Clone() grpccredentials.TransportCredentials { return c }

func (credentials) OverrideServerName(string) error { return nil }

// bearer is a token that goes with each call; empty if there is none.
type bearer string

const authorization = "authorization"

func (b bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	if b == "" {
		return nil, nil
	}
	return map[string]string{authorization: "Bearer " + string(b)}, nil
}

func (b bearer) RequireTransportSecurity() bool { return b != "" }

// TokenOf returns the token in the headers of a call. ok is false if there is none.
func TokenOf(ctx context.Context) (t trust.Token, ok bool) {
	for _, value := range metadata.ValueFromIncomingContext(ctx, authorization) {
		if text, isBearer := strings.CutPrefix(value, "Bearer "); isBearer {
			return trust.ParseToken(text)
		}
	}
	return t, false
}

// Encrypted reports whether a connection to a master is encrypted.
func Encrypted(connection grpccredentials.AuthInfo) bool {
	info, _ := connection.(authInfo)
	return info.peer.Role == trust.Master
}

// Confidential is an option for a call whose request must not be sent over a connection without encryption. The call then fails with the text of
// trust.ErrOpen.
func Confidential() grpc.CallOption { return grpc.PerRPCCredentials(confidential{}) }

// confidential adds no header. gRPC asks it after it has chosen the connection, and before it sends anything.
type confidential struct{}

func (confidential) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	request, _ := grpccredentials.RequestInfoFromContext(ctx)
	if !Encrypted(request.AuthInfo) {
		return nil, ErrorOf(fault.WithClass(fault.Permanent, trust.ErrOpen)).status(codes.PermissionDenied).Err()
	}
	return nil, nil
}

func (confidential) RequireTransportSecurity() bool { return true }
